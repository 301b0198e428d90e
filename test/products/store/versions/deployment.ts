import { z } from 'zod'
import { slice } from '../../../../streams/store.js'
import { memoryStorage } from '../../../../streams/storage/memory/memoryStorage.js'
import type { Migration } from '../../../../src/products/store/versions/migration.js'
import type { StoreOptions } from '../../../../streams/products/store/options.js'
import { ids, storeCluster } from '../cluster.js'

/** It suits both versions, and says so by reading `version`. */
const counter = slice({
  name: 'counter',
  initial: 0,
  reducers: (reducer) => ({ added: reducer(z.number(), (sum, n, { version: _ }) => sum + n) }),
})

export const slices = { counter }
type Code = Partial<StoreOptions<typeof slices>>

export const toCents: Migration = (state) => ({ counter: Number(state['counter']) * 100 })
export const withMigration = (migration: Migration): Code => ({ version: 2, migrations: { 2: migration } })
export const mended = withMigration(toCents)
export const broken = withMigration(() => {
  throw new Error('A row has no price.')
})
export const onlyForThree = withMigration((state) => (state['counter'] === 3 ? toCents : broken.migrations![2]!)(state))

/** Three servers of version 1 that report their versions, with a counter of 3. */
export const running = (options: Code = {}, seed = 1) => {
  const said: string[] = []
  const cluster = storeCluster(
    slices,
    { onEvent: ({ message }) => said.push(message), onTrouble: (warning) => said.push(warning), ...options },
    seed,
  )
  const disks = new Map(ids.map((id) => [id, memoryStorage(ids, { incarnation: id[1]!.repeat(32) })]))
  const start = (id: string, code: Code = {}) => cluster.start(id, { storage: disks.get(id)!, ...code })
  const deploy = (code: Code, to = ids): void => {
    for (const id of to) {
      cluster.crash(id)
      start(id, code)
      cluster.run(2_000)
    }
  }
  const each = <T>(part: (store: ReturnType<typeof start>) => T): T[] => ids.map((id) => part(cluster.store(id)))
  const after = <T>(ms: number, promise: Promise<T>): Promise<T> => (cluster.run(ms), promise)
  ids.map((id) => start(id))[0]!.dispatch(counter.added(3))
  cluster.run(2_000)
  return { ...cluster, said, start, deploy, each, after, counters: () => each((store) => store.getState().counter) }
}
