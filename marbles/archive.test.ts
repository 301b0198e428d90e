import { describe, expect, it } from '@jest/globals'
import { distinctUntilChanged, ignoreElements, map, merge, NEVER, of, share, Subject, timer } from 'rxjs'
import { TestScheduler } from 'rxjs/testing'
import { parseName } from '../src/products/store/archive/names.js'
import type { WriterEvent } from '../src/products/store/archive/writer.js'
import { dayMs } from '../src/products/store/archive/writerState.js'
import { emptyReplica } from '../src/products/store/log/replica.js'
import { failureOf } from '../streams/products/store/archive/health.js'
import type { TaskContext } from '../streams/products/store/archive/tasks.js'
import { writeArchive } from '../streams/products/store/archive/writeArchive.js'
import { memoryFile } from '../test/products/store/archive/memoryFile.js'

/*
 * The writers of an archive, with an `everyMs` of eight frames. An upload takes two frames, and a listing none.
 *
 *   leader, follower   `e`: it applies the next entry. `m`: that is a migration. `s`: it comes in a snapshot.
 *                      `o`: it is that of another cluster. `c`: the replica closes. `L`: it begins to lead
 *   sink               from now on uploads `w`ork, `f`ail, `h`ang, or `l`ose their answer
 *   bases, segments    an upload begins, which ends at this entry
 *   failing            the health names a failure
 */
type Rows = Partial<Record<'leader' | 'follower' | 'sink' | 'bases' | 'segments' | 'warns' | 'failing' | 'ends' | 'lists', string>>

const eventsOf = (now: () => number) => {
  let last = { index: 0, term: 1, command: Uint8Array.of(0) }
  let version = 1
  return (letter: string): WriterEvent => {
    if (letter === 'c' || letter === 'L') return { _tag: 'RoleChanged', role: letter === 'c' ? 'Closing' : 'Leader' }
    const previous = last
    if (letter === 'm') version++
    const command =
      letter === 'm' ? Buffer.from(JSON.stringify({ _tag: 'Raise', version, initial: {} })) : Uint8Array.of(letter === 'o' ? 1 : 0)
    last = { index: last.index + 1, term: 1, command }
    const stateId = letter === 'm' ? `@${last.index}` : `1.${last.index}`
    const replica = { ...emptyReplica({ initial: {} }), logFormat: 5, appliedIndex: last.index, version, stateId }
    const entries = letter === 's' ? null : [{ ...last, previous, version, commands: 1, appliedAt: now() }]
    return { _tag: 'Applied', checkpoint: { replica, last, timeMs: now() }, entries }
  }
}

const expectRows = (rows: Rows, own: Partial<TaskContext> = {}, until = '40ms !'): void => {
  const scheduler = new TestScheduler((actual, expected) => expect(actual).toEqual(expected))
  scheduler.run(({ hot, expectObservable }) => {
    const seen = { bases: new Subject(), segments: new Subject(), warns: new Subject(), lists: new Subject() }
    const stored: { name: string; bytes: number }[] = []
    let mode = 'w'
    hot(rows.sink ?? '').subscribe((letter) => (mode = letter))
    const sink: TaskContext['sink'] = {
      put: (name, { length }) => {
        const { _tag, index } = parseName(name)!
        const begunIn = mode
        seen[_tag === 'Base' ? 'bases' : 'segments'].next(String(index))
        return (mode === 'h' ? NEVER : timer(2)).pipe(
          map(() => {
            if (begunIn !== 'f') stored.push({ name, bytes: length })
            if (begunIn !== 'w') throw new Error('down')
          }),
        )
      },
      list: (prefix, after) => {
        if (prefix.endsWith('/log/')) seen.lists.next('l')
        return of(stored.filter(({ name }) => name.startsWith(prefix) && name > after))
      },
      get: () => NEVER,
      delete: () => NEVER,
    }
    const context = {
      sink,
      scheduler,
      everyMs: 8,
      keepMs: dayMs,
      cluster: 'c',
      history: () => 'h',
      mayWriteBase: () => true,
      mayPrune: () => false,
      hasOneVoter: () => false,
      agesFile: memoryFile('ages'),
      isBeyondCluster: () => of(false),
      announce: () => undefined,
      warn: () => seen.warns.next('w'),
      ...own,
    }
    const replicas = [...(rows.leader ? [merge(of('L'), hot(rows.leader))] : []), ...(rows.follower ? [hot(rows.follower)] : [])]
    const state$ = merge(...replicas.map((letter$) => writeArchive(letter$.pipe(map(eventsOf(() => scheduler.now()))), context))).pipe(
      share(),
    )
    for (const row of ['bases', 'segments', 'warns'] as const) expectObservable(seen[row]).toBe(rows[row] ?? '')
    if (rows.lists) expectObservable(seen.lists).toBe(rows.lists)
    const failing$ = state$.pipe(
      map((state) => ((state.problems.fork ?? failureOf(state)) === null ? 'n' : 'y')),
      distinctUntilChanged(),
    )
    if (rows.failing) expectObservable(failing$, until).toBe(rows.failing)
    expectObservable(state$.pipe(ignoreElements()), until).toBe(rows.ends ?? '')
  })
}

describe('the leader', () => {
  it('writes a base at once, joins entries to segments, and rests while the store is idle', () =>
    expectRows({
      leader: '   -s---e--e------e',
      lists: '    -l-l-------l---------l',
      bases: '    -1',
      segments: ' -----------3---------4',
    }))

  it('saves the result of a migration, and the entries before it', () =>
    expectRows({
      leader: '   -s---eme',
      bases: '    -1----3',
      segments: ' -----------2-3-4',
    }))

  it('reports a gap, and lets no segment span it', () =>
    expectRows({
      leader: '   -s---es--e',
      warns: '    ------w',
      bases: '    -1----3',
      segments: ' -----------2---4',
    }))

  it('writes no base while its state or its clock may be wrong', () =>
    expectRows(
      {
        leader: '   -s---e',
        segments: ' -----------2',
      },
      { mayWriteBase: () => false },
    ))
})

describe('a follower', () => {
  it('uploads nothing that the leader has uploaded', () =>
    expectRows({
      leader: '   -s---e',
      follower: ' -s----e',
      bases: '    -1',
      segments: ' -----------2',
    }))

  it('writes a whole archive if the leader writes none', () =>
    expectRows({
      follower: ' -s---e-e',
      bases: '    ---------1',
      segments: ' -------------3',
    }))

  it('uploads what a dead leader has left', () =>
    expectRows({
      leader: '   -s---e',
      follower: ' -s----e-----e',
      bases: '    -1',
      segments: ' -----------2--------3',
    }))

  it('stops waiting when it begins to lead', () =>
    expectRows({
      follower: ' -s-L---e',
      bases: '    ---1',
      segments: ' -------------2',
    }))

  it('does not take the entries of a clone for its own, names the fork, and uploads nothing', () =>
    expectRows({
      leader: '   -s---o',
      follower: ' -s----e',
      bases: '    -1',
      segments: ' -----------2',
      failing: '  n-------------y',
    }))
})

describe('a sink', () => {
  it('that fails gets the entries again, after longer pauses', () =>
    expectRows({
      leader: '   -s---e----------e',
      sink: '     ----f-------------w',
      bases: '    -1',
      segments: ' -----------2--2-----3',
      failing: '  n------------y--------n',
    }))

  it('that loses an answer gets no second upload', () =>
    expectRows({
      leader: '   -s---e',
      sink: '     ----l',
      bases: '    -1',
      segments: ' -----------2',
      failing: '  n------------yn',
    }))

  it('that fails at a migration gets its very result later', () =>
    expectRows({
      leader: '   -s---me',
      sink: '     ----f----w',
      bases: '    -1---2---------2',
      segments: ' -----------2-3',
    }))

  it('that hangs at a base still gets segments', () =>
    expectRows({
      leader: '   -s---e',
      sink: '     h--w',
      bases: '    -1',
      segments: ' -----------2',
    }))

  it('that hangs is given up after a minute', () =>
    expectRows(
      {
        leader: '   -s---e',
        sink: '     ----h-------w',
        bases: '    -1',
        segments: ' -----------2 60s 2',
      },
      {},
      '61s !',
    ))
})

describe('a replica that closes', () => {
  it('uploads all that is missing at once', () =>
    expectRows({
      follower: ' -se-c',
      bases: '    ----1',
      segments: ' ----2',
      ends: '     ------|',
    }))

  it('ends at once if nothing is missing', () =>
    expectRows({
      leader: '   -s----c',
      bases: '    -1',
      ends: '     ------|',
    }))
})
