import * as t from 'io-ts'
import { memoryStorage } from '../../../streams/storage/memory/memoryStorage.js'
import { type Store, storeOf } from '../../../streams/products/store/createStore.js'
import type { StoreOptions } from '../../../streams/products/store/options.js'
import type { StoreWiring } from '../../../streams/products/store/wiring.js'
import { reducer } from '../../../src/products/store/reduce/reducer.js'
import { type Command, slice, type StateOf } from '../../../streams/products/store/define/slice.js'
import { last, record } from '../kv/server/cluster.js'
import { seededRandom, virtualTime } from '../../virtualTime.js'
import type { AnySlice } from '../../../src/products/store/reduce/definition.js'
import { tampering } from './tampering.js'

export interface Todo {
  id: string
  text: string
  done: boolean
}

export const todos = slice({
  name: 'todos',
  initial: [] as Todo[],
  reducers: {
    added: reducer(t.type({ id: t.string, text: t.string }), (draft: Todo[], { id, text }) => {
      if (draft.some((todo) => todo.id === id)) throw new Error(`there is a todo ${id} already`)
      draft.push({ id, text, done: false })
    }),
    toggled: reducer(t.string, (draft: Todo[], id) => {
      for (const todo of draft) if (todo.id === id) todo.done = !todo.done
    }),
    cleared: reducer(t.void, () => []),
  },
})

export const counter = slice({
  name: 'counter',
  initial: 0,
  reducers: { added: reducer(t.number, (sum: number, n) => sum + n) },
})

export const ids = ['n1', 'n2', 'n3']

type Slices = Readonly<Record<string, AnySlice>>

/** Three servers of a store in virtual time. Their disks survive `crash`. */
export const storeCluster = <S extends Slices>(slices: S, options: Partial<StoreOptions<S>> = {}, seed = 1) => {
  const { scheduler, random, network, run } = virtualTime(seededRandom(seed))
  const disks = new Map(ids.map((id) => [id, memoryStorage(ids)]))
  const stores = new Map<string, Store<StateOf<S>>>()
  /** By the server: changes the entries that it receives, from its next start on. */
  const tamperers = new Map<string, (text: string) => string>()

  const make = (id: string, own: Partial<StoreOptions<S>> = {}, wiring: StoreWiring = {}): Store<StateOf<S>> => {
    const joined = tamperers.has(id) ? tampering(network.join(id), tamperers.get(id)!) : network.join(id)
    // By default a snapshot does not wait, so that a few commands cause one.
    const wired = { ...wiring, shared: { compactsAtOnce: true, ...wiring.shared } }
    const { store } = storeOf({ slices, storage: disks.get(id)!, scheduler, ...options, ...own, id, network: joined, random }, wired)
    stores.set(id, store)
    return store
  }
  const start = (id: string, own: Partial<StoreOptions<S>> = {}): Store<StateOf<S>> => {
    const store = make(id, own)
    store.start()
    return store
  }
  const store = (id: string): Store<StateOf<S>> => stores.get(id)!
  const leader = (): Store<StateOf<S>> => [...stores.values()].find((one) => last(one.raft.role$) === 'Leader')!

  return {
    scheduler,
    network,
    tamperers,
    make,
    start,
    startAll: () => ids.map((id) => start(id)),
    store,
    leader,
    followers: () => [...stores.values()].filter((one) => one !== leader()),
    crash: (id: string): void => {
      store(id).kill()
      stores.delete(id)
    },
    run,
  }
}

/** Three servers that have a leader, in virtual time. */
export const running = <S extends Slices>(slices: S, options: Partial<StoreOptions<S>> = {}) => {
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
    restart: (id: string, own: Partial<StoreOptions<Slices>> = {}): void => {
      cluster.crash(id)
      cluster.start(id, own as typeof options)
      cluster.run(2_000)
    },
    /** The different sizes that the servers have. */
    sizes: () => [...new Set(ids.map((id) => cluster.store(id).size().bytes))],
  }
}
