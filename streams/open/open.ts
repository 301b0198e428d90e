import { withDefaults } from '../../src/options/given.js'
import { present } from '../base/rx/present.js'
import { createRaft, type Raft } from '../raft/server/createRaft.js'
import { hashAlarmFamily } from '../raft/server/metricFamilies.js'
import type { RaftOptions } from '../raft/server/options.js'
import { createStore, type Store } from '../store/createStore.js'
import { dueFamilies } from '../store/jobs/due/metrics.js'
import type { StoreOptions } from '../store/options.js'
import { partsOfStore } from '../store/internals.js'
import type { CommandTypeOf, StateOf } from '../store/define/slice.js'
import { raftAnswers } from './admin/raftAnswers.js'
import { storeAnswers } from './admin/storeAnswers.js'
import { oldSpaceHere } from './heapLimit.js'
import { othersIn, type ReplicaOptions } from './options.js'
import { sizeFamilies } from './probes.js'
import { openReplica, type Replica } from './replica.js'
import type { Platform } from './runtime.js'
import { raftContents, storeContents } from './backup/contents.js'
import { heapOf } from '../../src/store/log/heap.js'
import type { AnySlice } from '../../src/store/reduce/definition.js'

/** The options that a replica sets by itself. */
type Own = 'id' | 'network' | 'storage' | 'scheduler' | 'lost' | 'group'

/**
 * Opens a replica of a store on this machine, with its data on the disk. It is the same call on every replica and at
 * every start: the replica bootstraps the cluster or joins it, and the cluster heals by itself (docs/replicas.md). It
 * resolves without waiting for a leader, and commands and reads wait for one. Rejects with `InvalidOption` or
 * `OpenError`.
 *
 * @example
 * const { HOSTNAME, PEERS, SECRET } = process.env
 * const store = await openStore({ id: HOSTNAME, peers: PEERS, secret: SECRET, data: '/data', slices: { counter } })
 * await store.dispatch(counter.added(1)).result() // on the disks of a majority
 */
export const openStore = <Slices extends Readonly<Record<string, AnySlice>>>(
  options: ReplicaOptions & Omit<StoreOptions<Slices>, Own>,
): Promise<Store<StateOf<Slices>, CommandTypeOf<Slices>> & Replica> => openStoreOn({ createStore }, options)

/** The same on a given platform: `simulateStore` has its own. */
export const openStoreOn = <Slices extends Readonly<Record<string, AnySlice>>>(
  platform: Platform & { readonly createStore: typeof createStore<Slices> },
  options: ReplicaOptions & Omit<StoreOptions<Slices>, Own>,
): Promise<Store<StateOf<Slices>, CommandTypeOf<Slices>> & Replica> =>
  openReplica(platform, options, (parts, events) => {
    const others = withDefaults({ onTrouble: events.notice, lingerMs: 2 }, othersIn(options))
    const heap = heapOf(oldSpaceHere())
    const server = platform.createStore({ onEvent: events.report.bind(events), heap, ...others, ...parts })
    return {
      server,
      raft: server.raft,
      readIndex: partsOfStore(server).settledReadIndex,
      contents: (how) => storeContents(server, how),
      answers: (replica) => storeAnswers(replica, server),
      condition: () => ({ version: server.getVersion(), activation: server.activation(), formerCode: server.formerCode() }),
      families: () => [
        ...sizeFamilies(server.size()),
        hashAlarmFamily(Number(present(server.hashAlarm$) !== null)),
        ...dueFamilies(partsOfStore(server)),
      ],
    }
  })

/**
 * The same for a Raft server with a state machine of your own. Followers forward proposals, unless `forwardProposals`
 * is false.
 *
 * @example
 * import { utf8 } from 'rxraft'
 *
 * const server = await openRaft({ id: 'n1', peers: 'local', data: './data', codec: utf8 })
 * server.changes().subscribe((change) => console.log(change))
 */
export const openRaft = <C = Uint8Array, R = undefined>(
  options: ReplicaOptions & Omit<RaftOptions<C, R>, Own>,
): Promise<Raft<C, R> & Replica> =>
  openReplica({}, options, (parts) => {
    const server = createRaft<C, R>({ ...withDefaults({ forwardProposals: true }, othersIn(options)), ...parts })
    return { server, raft: server, contents: raftContents(server, options.scheduler), answers: raftAnswers }
  })
