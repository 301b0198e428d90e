import { known } from '../../src/options/given.js'
import { checkNames, namesIn, without, type Wording } from '../../src/options/names.js'
import type { SnapshotOptions } from '../sinks/snapshotPolicy.js'
import { isScanMachine } from '../stateMachine/scanDefinition.js'
import { defaultTuning, type RaftOptions } from './options/options.js'
import type { ScanRaftOptions } from './scanRaft.js'

/*
 * The names of the options of a server. Only a public function checks them, because each layer hands its own options
 * down to the next one.
 */

/** What a store and a key/value server set by themselves. */
const ofService = ['stateMachine', 'stateMachineVersion', 'codec', 'forwardProposals'] as const

const ofParts = ['id', 'network', 'storage', 'group', 'answer', 'stateMachine', 'snapshots', 'lost', 'codec'] as const

export const raftNames = () => [...ofParts, 'scheduler', 'random', 'step', ...namesIn(defaultTuning)] as const

/** The options of its Raft server that a store or a key/value server takes. */
export const serviceNames = () => without(raftNames(), ofService)

export const serverAdvice = {
  maxHandedOver: 'write maxApplying',
  beside: "send messages of your own with the server's `ask`, or wrap its network",
  idempotencyKeys: 'only a store and a server with a scanMachine have keys, so leave it out',
}

type Limits = Pick<SnapshotOptions, 'everyEntries' | 'everyBytes'>

const itself = 'this server takes its snapshots by itself, so leave it out'
const ofLimits: Wording = { within: 'snapshots', advice: { take: itself, check: itself } }

/** For a server that takes its snapshots by itself. Throws `InvalidOption`. */
export const checkSnapshotLimits = (snapshots: Limits = {}): void => checkNames(snapshots, ['everyEntries', 'everyBytes'], ofLimits)

/** For the `snapshots` of a server with any state machine. Throws `InvalidOption`. */
export const checkSnapshots = (stateMachine: unknown, snapshots: Limits & Pick<SnapshotOptions, 'take' | 'check'> = {}): void =>
  isScanMachine(stateMachine)
    ? checkSnapshotLimits(snapshots)
    : checkNames(snapshots, ['take', 'check', 'everyEntries', 'everyBytes'], { within: 'snapshots' })

type AnyScanOptions = ScanRaftOptions<never, unknown>

/** The options of `createRaft`. Throws `InvalidOption` for an unknown name. */
export const knownRaftOptions = <O extends object>(options: O): O => {
  const wording = { advice: serverAdvice }
  const own = isScanMachine((options as Partial<RaftOptions> | null | undefined)?.stateMachine)
    ? known(options as AnyScanOptions, [...raftNames(), 'idempotencyKeys'], wording)
    : known(options as RaftOptions, raftNames(), wording)
  checkSnapshots(own.stateMachine, own.snapshots)
  return own as O
}
