import { describe, expect, it } from '@jest/globals'
import { applyPatches } from 'immer'
import { toArray } from 'rxjs'
import { z } from 'zod'
import { decline, slice, type StateChange } from '../../../../streams/store.js'
import { ids, storeCluster } from '../cluster.js'
import { commandsOf } from '../../../given.js'

const list = slice({
  name: 'list',
  initial: [] as number[],
  reducers: (reducer) => ({
    added: reducer(z.number(), (draft, n) => {
      if (n < 0) throw new Error('negative')
      if (n === 0) return decline('zero')
      return void draft.push(n)
    }),
  }),
})

type Seen = StateChange<{ readonly list: number[] }>

const started = (options = {}) => {
  const cluster = storeCluster({ list }, options)
  cluster.startAll()
  cluster.run(2_000)
  const read = (id: string, after?: string): Seen[] => {
    const seen: Seen[] = []
    cluster
      .store(id)
      .changes({ after })
      .subscribe((change) => seen.push(change))
    cluster.run(1_000)
    return seen
  }
  return { ...cluster, read }
}

describe('the changes of a store', () => {
  it('have the time at which the leader reduced them, at every server', () => {
    const { store, scheduler, run, read } = started()
    const dispatchedAt = scheduler.now()
    store('n1').dispatch(list.added(1))
    run(100)
    const times = ids.flatMap((id) => read(id).flatMap((change) => (change._tag === 'Command' ? [change.now as number] : [])))
    expect(times).toEqual(ids.map(() => times[0]))
    expect(times[0]).toBeGreaterThanOrEqual(dispatchedAt)
    expect(times[0]).toBeLessThan(dispatchedAt + 100)
  })

  it('have each past command with its position, outcome, user, patches and state', () => {
    const { store, run, read } = started()
    const positions: string[] = []
    store('n1').patches$.subscribe(({ position }) => positions.push(position))
    for (const n of [1, 0, -1, 2]) store('n1').dispatch(list.added(n), { user: 'ann' })
    run(1_000)
    const [first, ...commands] = read('n2')
    expect(first).toMatchObject({ _tag: 'State', state: { list: [] } })
    expect(commands.map(({ position }) => position)).toEqual(positions)
    expect(commands).toMatchObject([
      { command: { type: 'list/added', payload: 1 }, user: 'ann', outcome: 'Reduced', state: { list: [1] } },
      { outcome: 'Declined', patches: [] },
      { outcome: 'Threw', patches: [] },
      { outcome: 'Reduced', state: { list: [1, 2] }, index: commands[0]!.index },
    ])
    expect(
      applyPatches(
        first!.state,
        commands.flatMap((one) => (one._tag === 'Command' ? one.patches : [])),
      ),
    ).toEqual({ list: [1, 2] })
    for (const [i, after] of positions.entries()) expect(read('n3', after)).toEqual(commands.slice(i + 1))
  })

  it('have a batch once that the log has twice', () => {
    const { leader, run, read } = started()
    const entries: Uint8Array[] = []
    commandsOf(leader().raft).subscribe(({ command }) => entries.push(command))
    leader().dispatch(list.added(1))
    run(100)
    leader().raft.propose(entries.at(-1)!)
    run(100)
    expect(entries.at(-1)).toEqual(entries.at(-2))
    expect(read('n1').map(({ _tag }) => _tag)).toEqual(['State', 'Command'])
  })

  it('have the state only for a reader whose position a snapshot has passed', () => {
    const { store, run, read } = started({ snapshots: { everyEntries: 1 } })
    const live = read('n1')
    for (let n = 1; n <= 6; n++) {
      store('n1').dispatch(list.added(n))
      store('n1').dispatch(list.added(n))
      run(50)
    }
    expect(live.map(({ _tag }) => _tag[0]).join('')).toBe('SCCCCCCCCCCCC')
    expect(read('n2', live[3]!.position)).toMatchObject([{ _tag: 'State', state: live.at(-1)!.state }])
    expect(read('n2', live.at(-1)!.position)).toEqual([])
  })

  it('have the state after a migration', () => {
    const { store, crash, start, run, read } = started()
    store('n1').dispatch(list.added(1))
    run(1_000)
    const after = read('n1').at(-1)!.position
    for (const id of ids) {
      crash(id)
      start(id, { version: 2, migrations: { 2: () => ({ list: [100] }) } })
      run(2_000)
    }
    expect(read('n1', after)).toMatchObject([{ _tag: 'State', state: { list: [100] } }])
  })

  it('end with the last command when the store is closed at once', () => {
    const { followers, run } = started()
    const store = followers()[0]!
    let all: Seen[] = []
    store
      .changes()
      .pipe(toArray())
      .subscribe((seen) => (all = seen))
    store.dispatch(list.added(1)).subscribe(() => void store.close())
    run(1_000)
    expect(all.at(-1)?.state).toEqual({ list: [1] })
  })
})
