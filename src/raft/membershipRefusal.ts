import { noLeaderSentence, type LimitName, type Transferring } from './error.js'
import type { LogIndex, NodeId } from './ids.js'
import type { InvalidChange } from './state/membershipChange.js'

/** Why the members were not changed. You may ask for the change again, except after `InvalidChange`. */
export type MembershipRefusal =
  /** This server does not lead. Ask `leader`, or wait for an election if that is null. */
  | { readonly _tag: 'NotLeader'; readonly leader: NodeId | null }
  /** The change at `index` is not complete, and one change must follow another (§6). Try again. */
  | { readonly _tag: 'ChangeInFlight'; readonly index: LogIndex }
  | Transferring
  /**
   * The leader is new, and has committed no entry of its own term. Try again. A former leader may have appended a
   * change that this log lacks, and two majorities without a common server could then decide two changes (the
   * correction of 2015 to thesis §4.1).
   */
  | { readonly _tag: 'TermNotCommitted' }
  /** The learner's log is too far behind for a vote (thesis §4.2.1). Start it, check its address, and promote it. */
  | { readonly _tag: 'NotCaughtUp'; readonly id: NodeId; readonly matchIndex: LogIndex; readonly lastIndex: LogIndex }
  /** The learner has never answered, so its data directory is unknown. Start it, check its address, and promote it. */
  | { readonly _tag: 'UnknownIncarnation'; readonly id: NodeId }
  /**
   * After the change, too few voters would answer, and the cluster would stand still. Start the servers in `missing`,
   * or remove them first. With `force`, the change is made all the same.
   */
  | { readonly _tag: 'NoMajorityAnswers'; readonly missing: ReadonlyArray<NodeId> }
  /** The log is full, and the change needs an entry. */
  | { readonly _tag: 'Overloaded'; readonly limit: LimitName }
  | InvalidChange

/** A refusal as a sentence that says what to do. */
export const membershipSentence = (refusal: MembershipRefusal): string => {
  switch (refusal._tag) {
    case 'NotLeader':
      return refusal.leader === null ? noLeaderSentence : `Not the leader: ask ${refusal.leader} to change the members.`
    case 'ChangeInFlight':
      return `The configuration at index ${refusal.index} is not committed yet: change the members when it is.`
    case 'Transferring':
      return `The leader hands over to ${refusal.to}: change the members there when that is done.`
    case 'TermNotCommitted':
      return 'This leader has committed no entry of its own term yet: try again soon.'
    case 'NotCaughtUp':
      return (
        `The learner ${refusal.id} has the log up to ${refusal.matchIndex} of ${refusal.lastIndex}: promote it when it has caught up. ` +
        'If that number stands still, start the server and check its address.'
      )
    case 'UnknownIncarnation':
      return `The learner ${refusal.id} has not told its data directory: start it, and promote it when it has caught up.`
    case 'NoMajorityAnswers':
      return (
        `The cluster would stand still: after this change a majority of the voters must answer, and ${refusal.missing.join(', ')} ` +
        `${refusal.missing.length === 1 ? 'does' : 'do'} not. Start what is down, or remove that first. If you mean it, add \`force\` (\`--force\`).`
      )
    case 'Overloaded':
      return `Overloaded: ${refusal.limit} is reached. Change the members when a snapshot has made room.`
    case 'InvalidChange':
      return invalid(refusal)
  }
}

const invalid = ({ why, id }: InvalidChange): string => {
  switch (why) {
    case 'NothingToChange':
      return 'The change names no server: name one to add, promote, demote or remove.'
    case 'NamedTwice':
      return `The change names ${id} twice: do one thing with a server at a time.`
    case 'NoMember':
      return `${id} is not a member: only a member can be promoted, demoted, readmitted or removed.`
    case 'AlreadyMember':
      return `${id} is a member already: promote or demote it. If its disk is lost, remove and add it in one change. For \`rxraft serve\` that is \`rxraft member readmit ${id}\`.`
    case 'NoLearner':
      return `${id} is a voter already.`
    case 'NoVoter':
      return `${id} is not a voter: it cannot be demoted.`
    case 'NoVoterLeft':
      return 'No voter would be left: keep or promote one.'
    case 'ReplacedWithOthers':
      return 'A server gets a new data directory, and the voters change in another place too: make two changes of it.'
    case 'ReplacedLeader':
      return `${id} leads, so it has its data directory. If it is to get a new one, transfer leadership first.`
    case 'TooLarge':
      return 'The configuration would be longer than 64 KiB: name fewer servers, or shorter addresses.'
  }
}
