import { describe, expect, it } from '@jest/globals'
import { map, of, Subject, timer } from 'rxjs'
import { TestScheduler } from 'rxjs/testing'
import type { AppliedState, InflightEntry, ReceivedBatch } from '../src/products/store/lead/inflight.js'
import { maxBudget } from '../src/products/store/changes/footprint.js'
import { maxQueuedBytes } from '../src/products/store/lead/step.js'
import { lead } from '../streams/products/store/lead/lead.js'

/*
 * The leader of a store. Each letter is a batch, and a state is named by the last batch in it: `0` has none.
 *
 *   applied    the state of the replica. `x`: the leader must not reduce
 *   halted     a condition forbids reducers
 *   requests   a batch arrives
 *   reduces    its reducers begin. They take two frames
 *   on         the state that they get
 *   proposes   its entry goes to Raft
 *   passes     that entry is applied
 *   fails      that entry has failed its guard
 */
interface Rows {
  readonly applied: string
  readonly requests: string
  readonly reduces: string
  readonly halted?: string
  readonly on?: string
  readonly proposes?: string
  readonly passes?: string
  readonly fails?: string
}

/**
 * An entry has one byte. That of `L` has two parts. A digit is a batch of another server, and `H` is half of a queue.
 * `M` takes much memory.
 */
const expectRows = (rows: Rows, maxInflightBytes = 100): void =>
  new TestScheduler((actual, expected) => expect(actual).toEqual(expected)).run(({ hot, expectObservable }) => {
    const [reduce$, on$, propose$] = [new Subject<string>(), new Subject<string>(), new Subject<string>()]
    const tipOf = (stateId: string) => ({ stateId }) as AppliedState
    const half = 'x'.repeat(maxQueuedBytes({ applied: null }) / 2)
    const requestOf = (name: string): ReceivedBatch => ({
      from: /\d/.test(name) ? 'n3' : 'n2',
      text: name === 'H' || name === 'I' ? half : '',
      batch: { _tag: 'Reduce', session: name.charCodeAt(0), serial: 0, hash: 0, commands: [] },
    })
    const nameOf = ({ batch }: ReceivedBatch): string => String.fromCharCode(batch.session)
    const linkOf = (request: ReceivedBatch): InflightEntry => {
      const id = nameOf(request)
      return {
        request,
        id,
        chunks: Array.from({ length: id === 'L' ? 2 : 1 }, () => Uint8Array.of(0)),
        reduced: null,
        after: tipOf(id),
        footprint: id === 'M' ? maxBudget : 0,
      }
    }
    // Entries end in the order in which they were proposed.
    const inFlight: Array<readonly [string, Subject<boolean>]> = []
    const end = (isStale: boolean) => (name: string) => {
      const at = inFlight.findIndex(([id]) => id === name)
      inFlight.splice(at, 1)[0]![1].next(isStale)
    }
    hot(rows.passes ?? '').subscribe(end(false))
    hot(rows.fails ?? '').subscribe(end(true))
    lead({
      maxInflightBytes,
      applied$: hot(rows.applied).pipe(map((name) => (name === 'x' ? null : tipOf(name)))),
      halted$: hot(rows.halted ?? ''),
      request$: hot(rows.requests).pipe(map(requestOf)),
      reduce: ([first], { stateId }) => {
        reduce$.next(nameOf(first!))
        on$.next(stateId)
        return timer(2).pipe(map(() => [linkOf(first!)]))
      },
      propose: ({ id }) => {
        propose$.next(id)
        return rows.passes === undefined && rows.fails === undefined ? of() : inFlight[inFlight.push([id, new Subject()]) - 1]![1]
      },
    }).subscribe()
    expectObservable(reduce$).toBe(rows.reduces)
    if (rows.on !== undefined) expectObservable(on$).toBe(rows.on)
    if (rows.proposes !== undefined) expectObservable(propose$).toBe(rows.proposes)
  })

describe('a leader', () => {
  it('reduces each batch on the one before, and waits for no commit', () =>
    expectRows({
      applied: ' -0------------',
      requests: '--a--b--c-----',
      reduces: ' --a--b--c-----',
      on: '      --0--a--b-----',
      proposes: '----a--b--c---',
    }))

  it('begins only when its replica has the entries of all former terms', () =>
    expectRows({
      applied: ' -x-----0------',
      requests: '--a-b---------',
      reduces: ' -------a-b----',
    }))

  it('cancels a run when it is outvoted, and repeats the run if that ends', () =>
    expectRows({
      applied: ' -0------9-----',
      requests: '--a--b--------',
      halted: '  ---h----------',
      reduces: ' --a-----a-b---',
      proposes: '----------a-b-',
    }))

  it('goes on from its replica when nothing is in flight', () =>
    expectRows({
      applied: ' -0----a-9-----',
      requests: '--a-------b---',
      reduces: ' --a-------b---',
      on: '      --0-------9---',
      passes: '  -------a------',
    }))

  it('lets the entry in flight answer a second try of its batch', () =>
    expectRows({
      applied: ' -0------------',
      requests: '--aa--a-b-----',
      reduces: ' --a-----b-----',
    }))
})

describe('an entry that fails its guard', () => {
  it('takes those after it along. They are reduced again, before any that has waited', () =>
    expectRows({
      applied: ' -0-------9----------',
      requests: '--a--b---c----------',
      reduces: ' --a--b---ca-b-c-----',
      on: '      --0--a---b9-a-b-----',
      proposes: '----a--b----a-b-c---',
      fails: '   ----------a---------',
    }))

  it('does that once: the failures of the others change nothing', () =>
    expectRows({
      applied: ' -0------9-----------',
      requests: '--a--b-----------c--',
      reduces: ' --a--b---a-b-----c--',
      on: '      --0--a---9-a-----b--',
      fails: '   ---------a-----b----',
    }))

  it('waits for one before it that Raft has refused so far', () =>
    expectRows({
      applied: ' -0------------a-----',
      requests: '--a--b--------------',
      reduces: ' --a--b---------b----',
      on: '      --0--a---------a----',
      fails: '   ---------b----------',
      passes: '  ---------------a----',
    }))
})

describe('what a leader holds is bounded', () => {
  it('by a window of bytes in flight', () =>
    expectRows(
      {
        applied: ' -0--------------',
        requests: '--abc-----------',
        reduces: ' --a-b------c----',
        passes: '  -----------a----',
      },
      2,
    ))

  it('and nothing is proposed between the parts of a large change', () =>
    expectRows({
      applied: ' -0--------L-----',
      requests: '--L-a-----------',
      reduces: ' --L--------a----',
      passes: '  -----------L----',
    }))

  it('and by the weight of what each server has sent. It drops the largest, and no other server feels that', () =>
    expectRows({
      applied: ' -x------0---------',
      requests: '--HIa1------------',
      reduces: ' --------H-a-1-----',
    }))
})

it('nothing is reduced while the entries in flight take much memory, however short they are', () =>
  expectRows({ applied: '0', requests: '-M--a', reduces: '-M-----a', passes: '-------M' }))
