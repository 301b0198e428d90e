import type { MembershipProgress } from '../../sinks/membershipProgress.js'
import { type OperatorChange, isAsAsked, type Newcomer } from './change.js'
import { hasLostDisk, latestMembers, leavesMajority, outsiders } from './members.js'
import type { SimulatedCluster } from './simulatedCluster.js'
import type { SimulatedServer } from './simulatedServer.js'

/** After a refusal that is for now only, the operator asks again. */
const askAgainMs = 100

/** The state of a change that an operator has asked for. */
export interface RequestedChange {
  readonly isCommitted: boolean
  /** It was committed, or the operator has given it up. */
  readonly isOver: boolean
  readonly giveUp: () => void
}

/** Has the leader change the members (§6). The operator asks again where the answer says that this makes sense. */
export const requestChange = (cluster: SimulatedCluster, change: OperatorChange): RequestedChange => {
  const requested = { isCommitted: false, isOver: false, giveUp: () => void (requested.isOver = true) }
  const askLater = (): void => void cluster.scheduler.schedule(ask, askAgainMs)
  const ask = (): void => {
    if (requested.isOver) return
    const raft = cluster.leader()?.raft ?? null
    if (raft === null || !leavesMajority(cluster, change)) return askLater()
    cluster.changes.add(change)
    raft.changeMembership(change).progress$.subscribe({ next: heard, complete: () => cluster.changes.delete(change) })
  }
  const heard = (stage: MembershipProgress): void => {
    switch (stage._tag) {
      case 'Committed':
        // Progress is reported within the step, and the observer sees a step when it is over.
        cluster.scheduler.schedule(() => expectTrue(cluster, change, stage))
        requested.isCommitted = true
        return requested.giveUp()
      case 'NotLeader':
      case 'TermNotCommitted':
      case 'ChangeInFlight':
      case 'Transferring':
      case 'NoMajorityAnswers':
      case 'Overloaded':
      case 'Stopped':
        return askLater()
      case 'InvalidChange':
      case 'NotCaughtUp':
      case 'UnknownIncarnation':
      case 'Indeterminate':
        return requested.giveUp()
      case 'Added':
      case 'CatchingUp':
      case 'CaughtUp':
      case 'Joint':
    }
  }
  ask()
  return requested
}

/** The answer to an operator must be true: the change is committed, and the servers are in it as the operator asked. */
const expectTrue = (
  { observer }: SimulatedCluster,
  change: OperatorChange,
  { index, configuration }: Extract<MembershipProgress, { readonly _tag: 'Committed' }>,
): void => {
  if (index <= observer.checks.record.committed.last && isAsAsked(change, configuration)) return
  observer.fail('a change of members that an operator is told of is committed (§6)', JSON.stringify({ index, configuration }))
}

/** Begins a server on a machine that no member has, and says how it is to be added. */
export const newcomer = (cluster: SimulatedCluster, machine: SimulatedServer): Newcomer => {
  machine.enter(cluster.newestRelease)
  const { id, incarnation } = machine
  return { id, incarnation }
}

/**
 * The next change on the way back to the first size, in which every server votes and every disk is admitted; null where
 * nothing is left to change.
 */
const wayBack = (cluster: SimulatedCluster): OperatorChange | null => {
  const members = latestMembers(cluster)
  if (members === null) return null
  const { voters, learners } = members
  // A learner without a named disk may have any disk.
  const named = learners.filter(({ incarnation }) => incarnation !== null)
  const replaced = [...voters, ...named].find((member) => hasLostDisk(cluster, member))
  if (replaced !== undefined) return { remove: [replaced.id], add: [newcomer(cluster, cluster.machine(replaced.id))] }
  const missing = cluster.firstSize - voters.length
  const promote = learners.slice(0, Math.max(0, missing))
  const add = outsiders(cluster).slice(0, Math.max(0, missing - promote.length))
  const remove = [...learners.slice(promote.length), ...voters.slice(0, Math.max(0, -missing))]
  if (promote.length + add.length + remove.length === 0) return null
  return { add: add.map((machine) => newcomer(cluster, machine)), promote: promote.map(({ id }) => id), remove: remove.map(({ id }) => id) }
}

/**
 * Brings the cluster back to its first size, change by change. The function that it returns goes on, and says whether
 * all is done. Then servers that are no members are stopped.
 */
export const bringingBack = (cluster: SimulatedCluster): (() => boolean) => {
  let requested: RequestedChange | null = null
  return () => {
    if (requested?.isOver === false) return false
    const change = wayBack(cluster)
    if (change !== null) {
      cluster.observer.note(`the operator asks for ${JSON.stringify(change)}`)
      requested = requestChange(cluster, change)
      return false
    }
    if (!isCommitted(cluster)) return false
    for (const machine of outsiders(cluster)) if (machine.isInUse) machine.retire()
    return true
  }
}

/** True if the members that the leader knows are committed, and are not changing. */
const isCommitted = (cluster: SimulatedCluster): boolean => {
  const leader = cluster.latestLeader()
  return leader?.log.configuration._tag === 'Simple' && leader.log.configurationIndex <= leader.commitIndex
}
