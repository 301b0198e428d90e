import { decodeUtf8, encodeUtf8 } from '../platform.js'
import type { Answer } from './askMessages.js'
import { messageSeq, type NodeId } from './ids.js'
import type { Message } from './messages.js'
import type { Server } from './state/server.js'

/*
 * Not in the paper. A notice travels beside Raft as an `Answer` to no question, and a server drops one that it does not
 * know. It may be lost, so nothing that is safe depends on it.
 *
 * The notices of 0.6.0 and before are told apart by their lengths. Each later one is JSON with a tag, padded to a
 * length that none of those has (docs/inside/formats.md).
 */

/* Every server reads notices. The codecs of io-ts would add 3 kB to a page that has no other use for them. */
type Is<T> = (value: unknown) => value is T

const number: Is<number> = (value) => typeof value === 'number'
const boolean: Is<boolean> = (value) => typeof value === 'boolean'

/** The fields of each notice that travels as JSON. A new notice is a line here, and must fit into 1,024 bytes. */
const taggedNotices = {
  /** The meaning of a follower's conditions. So a leader need not know the conditions of a later release. */
  Conditions: { rank: number, stores: boolean },
  /** A leader that plans a transfer asks its followers to forward no proposals for this time. 0 ends the pause. */
  Pause: { ms: number },
  /** The sender's last stall has ended `agoMs` ago (stalls.ts). */
  Lag: { ms: number, agoMs: number, hasLed: boolean, recurringMs: number },
  /** The question that follows the padding of a round. `sentAt` is a time of its sender. */
  LinkTried: { round: number, sentAt: number },
  /** The answer repeats both. `wouldDesert` is true if its sender would help to replace the leader. */
  LinkAnswered: { round: number, sentAt: number, wouldDesert: boolean },
  /** A follower asks another one to ignore the leader of this term, whose link has this rate. */
  Desert: { bytesPerMs: number },
  /** The receiver has lost the lead, because its link had this rate. */
  Replaced: { bytesPerMs: number },
}

type Fields = typeof taggedNotices
type ValuesOf<Checks> = { [Name in keyof Checks]: Checks[Name] extends Is<infer T> ? T : never }
type TaggedNotice = { [Tag in keyof Fields]: Readonly<{ _tag: Tag } & ValuesOf<Fields[Tag]>> }[keyof Fields]

export type Notice =
  | TaggedNotice
  /** A leader asks its followers to forward no more proposals. */
  | { readonly _tag: 'LeaderClosing' }
  /** The receiver is not a member of the configuration that the sender has committed. */
  | { readonly _tag: 'Removed'; readonly commitIndex: number }
  /** The leader's state machine hangs. A follower returns this notice if it has applied more. */
  | { readonly _tag: 'Hung'; readonly lastApplied: number }
  /** A follower asks for a snapshot beyond its log. */
  | { readonly _tag: 'SnapshotWanted'; readonly lastIndex: number }
  /** The leader of a scan announces slow work, or says that slow work has deposed it. */
  | { readonly _tag: 'Grace' | 'Deposed'; readonly serial: number; readonly ms: number; readonly lastIndex: number }
  /** A follower would need time to take over, or lacks code. */
  | { readonly _tag: 'Fitness'; readonly missingSlices: number; readonly unapplied: number; readonly electionPriority: number }

const lengths = { LeaderClosing: 0, Removed: 8, Hung: 9, SnapshotWanted: 10, SlowWork: 21, Fitness: 24 }
const slowWorkKinds = { Grace: 1, Deposed: 2 }
const taggedBytes = { min: 32, max: 1_024 }
const unasked = messageSeq(0)

/** The message that carries a notice from this server. */
export const noticeTo = ({ id: from, currentTerm: term }: Server, to: NodeId, notice: Notice): Answer => ({
  _tag: 'Answer',
  from,
  to,
  re: unasked,
  term,
  data: encodeNotice(notice),
})

/** True also for a notice that this release does not know. */
export const isNotice = (message: Message): message is Answer => message._tag === 'Answer' && message.re === unasked

export const encodeNotice = (notice: Notice): Uint8Array => {
  switch (notice._tag) {
    case 'LeaderClosing':
      return doubles(lengths.LeaderClosing)
    case 'Removed':
      return doubles(lengths.Removed, notice.commitIndex)
    case 'Hung':
      return doubles(lengths.Hung, notice.lastApplied)
    case 'SnapshotWanted':
      return doubles(lengths.SnapshotWanted, notice.lastIndex)
    case 'Fitness':
      return doubles(lengths.Fitness, notice.missingSlices, notice.unapplied, notice.electionPriority)
    case 'Grace':
    case 'Deposed': {
      const view = new DataView(new ArrayBuffer(lengths.SlowWork))
      view.setUint8(0, slowWorkKinds[notice._tag])
      view.setFloat64(1, notice.serial)
      view.setUint32(9, notice.ms)
      view.setFloat64(13, notice.lastIndex)
      return new Uint8Array(view.buffer)
    }
    default:
      return encodeUtf8(JSON.stringify(notice).padEnd(taggedBytes.min))
  }
}

/** Never throws. */
export const decodeNotice = (data: Uint8Array): Notice | null => {
  const view = new DataView(data.buffer, data.byteOffset, data.length)
  switch (data.length) {
    case lengths.LeaderClosing:
      return { _tag: 'LeaderClosing' }
    case lengths.Removed:
      return { _tag: 'Removed', commitIndex: view.getFloat64(0) }
    case lengths.Hung:
      return { _tag: 'Hung', lastApplied: view.getFloat64(0) }
    case lengths.SnapshotWanted:
      return { _tag: 'SnapshotWanted', lastIndex: view.getFloat64(0) }
    case lengths.Fitness:
      return { _tag: 'Fitness', missingSlices: view.getFloat64(0), unapplied: view.getFloat64(8), electionPriority: view.getFloat64(16) }
    case lengths.SlowWork: {
      const _tag = data[0] === slowWorkKinds.Deposed ? 'Deposed' : 'Grace'
      return { _tag, serial: view.getFloat64(1), ms: view.getUint32(9), lastIndex: view.getFloat64(13) }
    }
    default:
      return data.length >= taggedBytes.min && data.length <= taggedBytes.max ? decodeTagged(data) : null
  }
}

/** Leaves out the fields that a later release has added. */
const decodeTagged = (data: Uint8Array): Notice | null => {
  try {
    const json = JSON.parse(decodeUtf8(data)) as Record<string, unknown>
    const [_tag, fields] = Object.entries<Record<string, Is<unknown>>>(taggedNotices).find(([tag]) => tag === json['_tag']) ?? []
    if (fields === undefined || !Object.entries(fields).every(([name, is]) => is(json[name]))) return null
    return { _tag, ...Object.fromEntries(Object.keys(fields).map((name) => [name, json[name]])) } as Notice
  } catch {
    return null
  }
}

/** Returns `length` bytes, which begin with these numbers. */
const doubles = (length: number, ...values: ReadonlyArray<number>): Uint8Array => {
  const view = new DataView(new ArrayBuffer(length))
  for (const [at, value] of values.entries()) view.setFloat64(8 * at, value)
  return new Uint8Array(view.buffer)
}
