import type { Message } from '../../../src/raft/messages.js'
import { isOfNextTerm } from '../../../src/raft/rules/allServers.js'
import type { Inspection } from '../../loop/run.js'

/**
 * A step in the words of raft.tla (Ongaro's specification), in the order in which the actions happen. A step has each
 * word once: `ClientRequest` for a whole batch, `RequestVote` and `AppendEntries` for all messages of the step. Actions
 * without a word in raft.tla begin with `rxraft/`. `DuplicateMessage` and `DropMessage` are actions of the network,
 * which no server sees. `ReturnToFollowerState` is a part of `HandleAppendEntriesRequest`.
 */
export const actionsOf = (inspection: Inspection): ReadonlyArray<string> => {
  const { before, after, effects } = inspection
  const sends = (tag: string): boolean => effects.some((effect) => effect._tag === 'Send' && effect.message._tag === tag)
  const elected = before.role._tag !== 'Leader' && after.role._tag === 'Leader'
  // A leader that commits its own removal steps down in the same step.
  const leads = after.role._tag === 'Leader' || (before.role._tag === 'Leader' && after.currentTerm === before.currentTerm)
  const committed = leads && after.commitIndex > before.commitIndex
  return [
    ...happened(inspection),
    ...only(elected, 'BecomeLeader'),
    ...only(
      (elected || isRead(inspection)) && after.log !== before.log,
      after.log.configuration === before.log.configuration ? 'rxraft/Noop' : 'rxraft/NameMembers',
    ),
    ...only(committed, 'AdvanceCommitIndex'),
    ...only(sends('PreVote'), 'rxraft/PreVote'),
    ...only(sends('RequestVote'), 'RequestVote'),
    ...only(sends('AppendEntries'), 'AppendEntries'),
    ...only(sends('InstallSnapshot'), 'rxraft/InstallSnapshot'),
    ...only(sends('ReadIndex'), 'rxraft/ReadIndex'),
    ...only(
      effects.some(({ _tag }) => _tag === 'ReadConfirmed'),
      'rxraft/ReadConfirmed',
    ),
    ...only(sends('TimeoutNow'), 'rxraft/TimeoutNow'),
    ...only(sends('Propose'), 'rxraft/Propose'),
    ...only(after.log.base !== before.log.base, 'rxraft/Compact'),
    ...only(
      effects.some(({ _tag }) => _tag === 'Persist'),
      'rxraft/Write',
    ),
    ...only(
      effects.some(({ _tag }) => _tag === 'Restore'),
      'rxraft/Restore',
    ),
    ...only(
      effects.some(({ _tag }) => _tag === 'Apply'),
      'rxraft/Apply',
    ),
  ]
}

const only = (is: boolean, action: string): ReadonlyArray<string> => (is ? [action] : [])

/** True if readers are the reason: a leader then opens its term with a no-op for them. */
const isRead = ({ event }: Inspection): boolean =>
  event._tag === 'ReadRequested' || (event._tag === 'Received' && event.message._tag === 'ReadIndex')

/** The actions of the event itself. */
const happened = ({ event, before, after, effects }: Inspection): ReadonlyArray<string> => {
  switch (event._tag) {
    case 'Started':
      return ['Restart']
    case 'ElectionTimedOut':
      if (after.currentTerm > before.currentTerm) return ['Timeout']
      return [after.role !== before.role ? 'rxraft/AskFirst' : 'rxraft/StaleTimeout']
    case 'Proposed':
      if (after.log !== before.log) return ['ClientRequest']
      return effects.some(({ _tag }) => _tag === 'Refused') ? ['rxraft/Refused'] : []
    case 'MembershipRequested':
      return [after.log.configuration === before.log.configuration ? 'rxraft/Refused' : 'rxraft/ChangeMembers']
    case 'Received': {
      const { message } = event
      if (message.to !== before.id || message.from === before.id) return ['rxraft/Ignored']
      if (effects.some(({ _tag }) => _tag === 'Ignored')) return ['rxraft/Ignored']
      const isNewer = message.term > before.currentTerm && !isOfNextTerm(message)
      if (isNewer && after.currentTerm === before.currentTerm) return ['rxraft/StickToLeader']
      return [
        ...only(isNewer, 'UpdateTerm'),
        handled(message._tag, message.term < before.currentTerm),
        ...only(message._tag === 'Propose' && after.log !== before.log, 'ClientRequest'),
        ...only(after.role._tag === 'Candidate' && after.currentTerm > before.currentTerm, 'Timeout'),
      ]
    }
    case 'ReadRequested':
    case 'Paused':
    case 'LagChanged':
    case 'HoldChanged':
    case 'HeartbeatDue':
    case 'TransferRequested':
    case 'Flush':
    case 'Persisted':
    case 'Applied':
    case 'SnapshotTaken':
    case 'ChunkStored':
    case 'SnapshotStored':
    case 'SnapshotRefused':
    case 'ChunkRead':
    case 'RunHeard':
    case 'Ended':
    case 'Unreachable':
      return [`rxraft/${event._tag}`]
  }
}

const handled = (tag: Message['_tag'], old: boolean): string => {
  switch (tag) {
    case 'RequestVote':
      return 'HandleRequestVoteRequest'
    case 'AppendEntries':
      return 'HandleAppendEntriesRequest'
    case 'PreVote':
      return 'rxraft/HandlePreVoteRequest'
    case 'PreVoteReply':
      return old ? 'DropStaleResponse' : 'rxraft/HandlePreVoteResponse'
    case 'RequestVoteReply':
      return old ? 'DropStaleResponse' : 'HandleRequestVoteResponse'
    case 'AppendEntriesReply':
      return old ? 'DropStaleResponse' : 'HandleAppendEntriesResponse'
    case 'TimeoutNow':
      return 'rxraft/HandleTimeoutNow'
    case 'InstallSnapshot':
      return 'rxraft/HandleInstallSnapshotRequest'
    case 'InstallSnapshotReply':
      return old ? 'DropStaleResponse' : 'rxraft/HandleInstallSnapshotResponse'
    case 'ReadIndex':
      return 'rxraft/HandleReadIndexRequest'
    case 'ReadIndexReply':
      return 'rxraft/HandleReadIndexResponse'
    case 'Propose':
      return 'rxraft/HandleProposeRequest'
    case 'ProposeReply':
      return 'rxraft/HandleProposeResponse'
    case 'Ask':
      return 'rxraft/HandleAsk'
    case 'Answer':
      return 'rxraft/HandleAnswer'
  }
}
