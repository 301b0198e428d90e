import type { EffectOf } from '../../src/raft/effect.js'
import type { Disbelief } from '../../src/raft/error.js'
import { maxTermLead, type NodeId, type Term } from '../../src/raft/ids.js'
import { runsOlderRelease } from '../../src/raft/state/version.js'
import type { Rejected } from './network.js'

const reasons: Readonly<Record<Disbelief, string>> = {
  AbsurdTerm: `its term is more than ${maxTermLead} above ours, and no cluster counts so far: something calls this port in its name.`,
  OlderRelease: `it ${runsOlderRelease}.`,
  OtherIncarnation:
    'the configuration names another data directory for it, and counts no vote and no acknowledgement of this one. Start it with its former ' +
    'data directory. If that is lost, admit the new one in its place: `rxraft member readmit NAME`.',
  CopiedDirectory:
    'it runs from a copy of its data directory, and lacks what was written since. Another server has that, or had it: keep one of the two.',
  LostAcknowledged:
    'it lacks entries that it acknowledged before. Its data directory is an older copy, or lost its end: start it with its former data ' +
    'directory.',
  UnreadableSnapshot:
    'the state machine cannot begin with the snapshot that it brought: run versions of the state machine on all servers that read each ' +
    'other’s snapshots. If they do, the snapshot is damaged: check the memory and the disks of both servers.',
  ReplacesCommitted:
    'it would replace entries that are committed here. It has another history, because a directory was restored or a machine was ' +
    'reverted. This server keeps its data. Choose a side, and save the writes of the other one first (docs/repairs.md#two-histories).',
  ForgottenCommit:
    'it has entries that this leader has committed and forgotten, so this machine was reverted with its memory. This server steps down ' +
    '(docs/repairs.md#two-histories).',
}

/** A sender need not be a member, so the names need a bound. */
const maxReported = 256

/**
 * A message that the core ignored, for the operator; null if it was reported before. A copy, another data
 * directory or an older release answers every heartbeat, so it is reported once for each name in a term.
 */
export const rejections = (): ((ignored: EffectOf<'Ignored'>, term: Term) => Rejected | null) => {
  let inTerm: Term | null = null
  const reported = new Set<NodeId>()
  return ({ from, why }, term) => {
    if (term !== inTerm) reported.clear()
    inTerm = term
    if (why === 'OtherIncarnation' || why === 'CopiedDirectory' || why === 'OlderRelease') {
      if (reported.has(from) || reported.size >= maxReported) return null
      reported.add(from)
    }
    const kind = why === 'CopiedDirectory' ? 'copy' : 'message'
    return { _tag: 'Rejected', from, kind, reason: `A message of ${from} was ignored: ${reasons[why]}` }
  }
}
