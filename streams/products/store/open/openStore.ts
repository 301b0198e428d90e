import { filter, merge } from 'rxjs'
import { known, withDefaults } from '../../../../src/options/given.js'
import { heapOf } from '../../../../src/products/store/log/heap.js'
import type { AnySlice } from '../../../../src/products/store/reduce/definition.js'
import { reporting } from '../../../server/members/reports.js'
import { takingOver } from '../../../server/lead/takeOver.js'
import { type Store, storeOf } from '../createStore.js'
import type { CommandTypeOf, StateOf } from '../define/slice.js'
import { missingSlicesOf } from '../internals.js'
import { defaultDrainMs, storeAdvice, storeNames, type StoreOptions } from '../options.js'
import { oldSpaceHere } from '../../../base/heapLimit.js'
import { storeAnswers } from '../admin/storeAnswers.js'
import { createMonitor } from '../monitor/monitor.js'
import { dataIn, othersIn, type Own, ownNames, replicaNames, type ReplicaOptions } from '../../../replica/options.js'
import { overloadAt } from '../../../replica/overload.js'
import { opening, openReplica, type Replica } from '../../../replica/replica.js'
import type { Platform } from '../../../replica/diskAndPort.js'
import { type ReplicaResources, createResources } from '../../../replica/resources.js'
import { abstentionAt, archiveAt, restartsAt } from './storeParts.js'
import { without } from '../../../../src/options/names.js'
import { checkSnapshotLimits } from '../../../server/optionNames.js'
import type { ArchiveOptions } from '../archive/options.js'
import { storeContents } from '../archive/backupContents.js'
import { storeHealth } from './health.js'
import { storeMetrics } from './metrics.js'

/** The options that `openStore` adds to the options of its store. */
export type OpenStoreOptions = ReplicaOptions & {
  /** Saves the store continuously, so that any recent moment can be restored. Default: no archive. */
  readonly archive?: ArchiveOptions | undefined
}

/**
 * Opens a replica of a store on this machine, with its data on the disk. It is the same call on every replica and at
 * every start: the replica bootstraps the cluster or joins it, and the cluster heals by itself (docs/production.md). It
 * resolves once it has applied what it knew to be committed. That needs no leader, but commands and reads wait for one.
 * Rejects with `InvalidOption` or `OpenError`.
 *
 * The replica saves its state in the file `restart.snapshot`, at `close()` and under load, so that its next start
 * replays little of the log. You may delete that file at any time. `close()` abandons the file after `drainMs`. Setting
 * `snapshots.everyEntries` or `snapshots.everyBytes` turns it off. A reader of `changes()` still replays from the
 * ordinary snapshot, so its first change may come seconds after the replica is ready.
 *
 * @example
 * const { HOSTNAME, PEERS, SECRET } = process.env
 * const store = await openStore({ id: HOSTNAME, peers: PEERS, secret: SECRET, data: '/data', slices: { counter } })
 * await store.dispatch(counter.added(1)).result() // on the disks of a majority
 */
export const openStore = <Slices extends Readonly<Record<string, AnySlice>>>(
  options: OpenStoreOptions & Omit<StoreOptions<Slices>, Own>,
): Promise<Store<StateOf<Slices>, CommandTypeOf<Slices>> & Replica> =>
  opening(() => openStoreOn({ storeOf }, knownOpenStoreOptions(options)))

/** The same on a given platform: `simulateStore` has its own. Each part is made from the parts above it. */
export const openStoreOn = async <Slices extends Readonly<Record<string, AnySlice>>>(
  platform: Platform & { readonly storeOf: typeof storeOf<Slices> },
  given: OpenStoreOptions & Omit<StoreOptions<Slices>, Own>,
): Promise<Store<StateOf<Slices>, CommandTypeOf<Slices>> & Replica> => {
  const resources = createResources(platform, given)
  const data = dataIn(given.data)
  const options = storeOptionsIn(given, resources)
  const archive = given.archive === undefined ? undefined : archiveAt(resources, data, given.archive, options.drainMs)
  const restarts = restartsAt(resources, data, options, archive?.backlog)
  // The state machine is wrapped by the restarts, and then by the abstention.
  const abstention = abstentionAt(resources, restarts.createMachine)
  const monitor = createMonitor({
    scheduler: given.scheduler,
    warn: options.onTrouble,
    inform: (line) => resources.events.notice(line, 'info'),
  })
  const overload = overloadAt(resources)
  const { store, internals } = platform.storeOf(
    { ...options, id: resources.id, network: resources.network, storage: restarts.storage, codeMonitor: monitor },
    {
      shared: resources.wiring,
      reporting,
      takeOver: takingOver,
      queueWatch: overload,
      protocols: [abstention.protocol, archive?.protocol ?? {}],
      createMachine: abstention.createMachine,
      abstains: abstention.abstains,
      onClose: restarts.onClose,
      afterStop$: archive?.lastUpload$,
    },
  )
  return openReplica(resources, {
    server: store,
    internals,
    raft: store.raft,
    parts: [storeHealth, storeMetrics, restarts, abstention, monitor, overload, archive ?? {}],
    readIndex: internals.readIndexAfterWait,
    // A replica that needs the leader's snapshot cannot finish its replay alone.
    replayed$: merge(internals.replayed$, abstention.condition$.pipe(filter(Boolean))),
    missingSlices: () => missingSlicesOf(internals),
    contents: (how) => storeContents(store, internals, how),
    answers: (replica) => storeAnswers(replica, store, internals),
    failure$: monitor.failure$,
  })
}

/** The options of the store itself, with the defaults in which `openStore` differs from `createStore`. */
const storeOptionsIn = <O extends OpenStoreOptions & Omit<StoreOptions<never>, Own | 'slices'>>(given: O, { events }: ReplicaResources) => {
  const options = withDefaults({ onTrouble: events.notice, lingerMs: 2, drainMs: defaultDrainMs }, othersIn(given))
  return { oneWayCommits: true, onEvent: events.report.bind(events), heap: heapOf(oldSpaceHere()), ...options }
}

/** The options of `openStore`. Throws `InvalidOption` for an unknown name. */
const knownOpenStoreOptions = <O extends object>(given: O): O => {
  const options = known(
    given as OpenStoreOptions & Omit<StoreOptions<never>, Own | 'codeMonitor'>,
    [...replicaNames, 'scheduler', 'archive', ...without(storeNames(), [...ownNames, 'codeMonitor'])],
    { advice: storeAdvice() },
  )
  checkSnapshotLimits(options.snapshots)
  return options as O
}
