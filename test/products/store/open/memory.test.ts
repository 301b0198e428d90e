import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { expect, it } from '@jest/globals'
import { firstValueFrom } from 'rxjs'
import { openStore } from '../../../../streams/node.js'
import { answer, slice } from '../../../../streams/store.js'
import { internalsOfStore } from '../../../../streams/products/store/internals.js'
import { counter, ids, running } from '../cluster.js'
import { collectUntil } from '../../../collector.js'

const collectSlowlyUntil = (isFreed: () => boolean): Promise<void> => collectUntil(isFreed, () => pause(200))

it('a replica frees the log that it began with', async () => {
  const data = mkdtempSync(join(tmpdir(), 'rxraft-memory-'))
  const open = () => openStore({ id: 'n1', peers: 'local', data, log: null, slices: { counter }, snapshots: { everyEntries: 20 } })
  const founder = await open()
  await founder.dispatch(counter.added(0)).result()
  await firstValueFrom(founder.close())
  const store = await open()
  try {
    await store.dispatch(counter.added(1)).result()
    const entry = await firstValueFrom(store.raft.state$).then(({ log }) => new WeakRef(log.at(log.lastIndex)!))
    for (let i = 0; i < 50; i++) await store.dispatch(counter.added(1)).result()
    // The autopilot has the state of its last step.
    await collectSlowlyUntil(() => entry.deref() === undefined)
    expect([entry.deref(), store.getState().counter]).toEqual([undefined, 51])
  } finally {
    await firstValueFrom(store.close())
    rmSync(data, { recursive: true, force: true })
  }
})

it('a replica frees the bytes of the snapshot that it began with', async () => {
  const { endOf, crash, make, run } = running({ counter }, { snapshots: { everyEntries: 5 } })
  for (let i = 0; i < 6; i++) endOf(counter.added(1))
  crash('n1')
  const [store, read] = [make('n1'), [] as WeakRef<Uint8Array>[]]
  store.raft.restored$.subscribe(({ data }) => read.push(new WeakRef(data)))
  store.start()
  run(2_000)
  await collectSlowlyUntil(() => read.every((data) => data.deref() === undefined))
  expect([read.map((data) => data.deref()?.length), store.getState().counter]).toEqual([[undefined], 6])
})

it('a replica frees the states from the time of a migration, and the last one that was read', async () => {
  const { endOf, restart, store, run } = running({ counter }, { maxHistory: 1 })
  const states: WeakRef<{ counter?: unknown }>[] = []
  endOf(counter.added(1))
  for (const id of ids) {
    restart(id, { version: 2, migrations: { 2: () => ({ counter: 10 }) } })
    internalsOfStore(store(id)).replica$.subscribe(({ state }) => states.push(new WeakRef(state)))
  }
  run(5_000)
  expect(store('n1').getState().counter).toBe(10)
  for (let i = 0; i < 3; i++) endOf(counter.added(1))
  const outdated = () => states.flatMap((state) => state.deref() ?? []).filter((state) => state.counter !== 13)
  await collectSlowlyUntil(() => outdated().length === 0)
  expect([outdated(), store('n1').getState()]).toEqual([[], { counter: 13 }])
})

it('an old replica, such as that of a stalled reader, keeps only few of the later answers', async () => {
  const echo = slice({ name: 'echo', initial: 0, reducers: (reducer) => ({ asked: reducer(() => answer(['x'.repeat(60_000)])) }) })
  const { store, run } = running({ echo })
  const old = internalsOfStore(store('n1')).replica$.value
  const answers: WeakRef<object>[] = []
  for (let i = 0; i < 20; i++) {
    store('n1')
      .dispatch(echo.asked())
      .subscribe((end) => end._tag === 'Reduced' && answers.push(new WeakRef(end.answer)))
    run(100)
  }
  const kept = () => answers.filter((answer) => answer.deref() !== undefined).length
  await collectSlowlyUntil(() => kept() < 10)
  expect([answers.length, old.version]).toEqual([20, 1])
  expect(kept()).toBeLessThan(10)
})
