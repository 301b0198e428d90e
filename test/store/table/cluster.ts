import type { StoreOptions } from '../../../streams/store/options.js'
import type { Command } from '../../../streams/store/define/slice.js'
import { record } from '../../kv/server/cluster.js'
import { ids, storeCluster } from '../cluster.js'
import type { AnySlice } from '../../../src/store/reduce/definition.js'

/** Three servers that have a leader, in virtual time. */
export const running = <Slices extends Readonly<Record<string, AnySlice>>>(slices: Slices, options: Partial<StoreOptions<Slices>> = {}) => {
  const warnings: string[] = []
  const cluster = storeCluster(slices, { onTrouble: (warning) => void warnings.push(warning), ...options })
  cluster.startAll()
  cluster.run(2_000)
  return {
    ...cluster,
    warnings,
    /** Dispatches a command, and waits for its end. */
    endOf: (command: Command) => {
      const { values } = record(cluster.store('n1').dispatch(command))
      cluster.run(300)
      return values[0]!
    },
    /** Starts a server again, perhaps with other code. */
    restart: (id: string, own: Partial<StoreOptions<Readonly<Record<string, AnySlice>>>> = {}): void => {
      cluster.crash(id)
      cluster.start(id, own as typeof options)
      cluster.run(2_000)
    },
    /** The different sizes that the servers have. */
    sizes: () => [...new Set(ids.map((id) => cluster.store(id).size().bytes))],
  }
}
