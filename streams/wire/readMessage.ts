import { either } from 'fp-ts'
import type { Entry } from '../../src/raft/state/entry.js'
import { WireReader } from './bytes.js'
import { readEntries } from './entries.js'
import { maxConfigurationBytes, maxEntriesPerMessage, tags } from './layout.js'
import { readCommands, readRefusal } from './proposals.js'
import { baseIn } from './snapshotBase.js'

/**
 * Decodes a message. The values are not checked yet: `inbound` or `Message.decode` does that. Left with the reason, as
 * a sentence, if the layout is wrong. It never throws. Its cost is bounded by the number of bytes, because it allocates
 * nothing for a count that the bytes cannot hold.
 *
 * Commands of entries are views of `bytes`. So do not change the bytes afterwards.
 */
export const decodeMessage = (bytes: Uint8Array): either.Either<string, unknown> => {
  const reader = new WireReader(bytes)
  const decoded = readFields(reader)
  // After the end it reads zeros, so one check at the end is enough.
  if (reader.at > bytes.length) return either.left(`${bytes.length} bytes end in the middle of a message`)
  if (either.isRight(decoded) && reader.at < bytes.length)
    return either.left(`${bytes.length - reader.at} bytes are left over after the message`)
  return decoded
}

const readFields = (reader: WireReader): Decoded => {
  const tag = reader.u8()
  const envelope = { from: reader.name(), to: reader.name(), number: reader.u64(), term: reader.u48() }
  const read = readers.get(tag)
  return read === undefined ? either.left(`no message begins with ${tag}`) : read(reader, envelope)
}

type Decoded = either.Either<string, unknown>

/** The fields that all messages begin with; `number` is `seq` in a request and `re` in a reply. */
interface Envelope {
  readonly from: string
  readonly to: string
  readonly number: number
  readonly term: number
}
type Read = (reader: WireReader, envelope: Envelope) => Decoded

// Each function reads the fields in the order of the layout.

const readRequestVote: Read = (reader, { from, to, number: seq, term }) => {
  const [lastLogIndex, lastLogTerm, transfer] = [reader.u64(), reader.u48(), reader.flag()]
  return either.right({ _tag: 'RequestVote', from, to, seq, term, candidateId: from, lastLogIndex, lastLogTerm, transfer })
}

const readPreVote: Read = (reader, { from, to, number: seq, term }) => {
  const [lastLogIndex, lastLogTerm] = [reader.u64(), reader.u48()]
  return either.right({ _tag: 'PreVote', from, to, seq, term, candidateId: from, lastLogIndex, lastLogTerm })
}

const readPreVoteReply: Read = (reader, { from, to, number: re, term }) =>
  either.right({ _tag: 'PreVoteReply', from, to, re, term, voteGranted: reader.flag() })

const readRequestVoteReply: Read = (reader, { from, to, number: re, term }) =>
  either.right({ _tag: 'RequestVoteReply', from, to, re, term, voteGranted: reader.flag() })

const readAppendEntries: Read = (reader, { from, to, number: seq, term }) => {
  const prevLogIndex = reader.u64()
  const prevLogTerm = reader.u48()
  const leaderCommit = reader.u64()
  const entries = readEntries(reader.rest(), maxEntriesPerMessage)
  if (entries === null) return either.left(`the bytes after leaderCommit are not a run of ${maxEntriesPerMessage} entries at most`)
  if (bytesOfConfigurations(entries) > maxConfigurationBytes)
    return either.left(`more than ${maxConfigurationBytes} bytes of configurations`)
  return either.right({
    _tag: 'AppendEntries',
    from,
    to,
    seq,
    term,
    leaderId: from,
    prevLogIndex,
    prevLogTerm,
    entries,
    leaderCommit,
  })
}

const readAppendEntriesReply: Read = (reader, { from, to, number: re, term }) => {
  const success = reader.flag()
  const matchIndex = reader.u64()
  const conflicts = reader.u8()
  if (conflicts > 2) return either.left(`conflict begins with ${conflicts}, not with 0, 1 or 2`)
  const index = conflicts === 0 ? 0 : reader.u64()
  const conflict = conflicts === 0 ? null : { term: conflicts === 1 ? null : reader.u48(), index }
  return either.right({ _tag: 'AppendEntriesReply', from, to, re, term, success, matchIndex, conflict })
}

const readInstallSnapshot: Read = (reader, { from, to, number: seq, term }) => {
  const [lastIncludedIndex, lastIncludedTerm] = [reader.u64(), reader.u48()]
  const base = baseIn(reader.sized(maxConfigurationBytes))
  if (either.isLeft(base)) return base
  return either.right({
    _tag: 'InstallSnapshot',
    from,
    to,
    seq,
    term,
    leaderId: from,
    lastIncludedIndex,
    lastIncludedTerm,
    ...base.right,
    offset: reader.u64(),
    done: reader.flag(),
    data: reader.sized(Number.POSITIVE_INFINITY),
  })
}

const readInstallSnapshotReply: Read = (reader, { from, to, number: re, term }) =>
  either.right({ _tag: 'InstallSnapshotReply', from, to, re, term, offset: reader.u64(), matchIndex: reader.u64() })

const readReadIndex: Read = (_, { from, to, number: seq, term }) => either.right({ _tag: 'ReadIndex', from, to, seq, term })

const readReadIndexReply: Read = (reader, { from, to, number: re, term }) => {
  const [leads, index] = [reader.flag(), reader.u64()]
  if (typeof leads === 'number') return either.left(`leads is ${leads}, not 0 or 1`)
  if (!leads && index !== 0) return either.left(`index is ${index} in an answer of a server that does not lead`)
  return either.right({ _tag: 'ReadIndexReply', from, to, re, term, index: leads ? index : null })
}

const readTimeoutNow: Read = (_, { from, to, number: seq, term }) =>
  either.right({ _tag: 'TimeoutNow', from, to, seq, term, leaderId: from })

const readAsk: Read = (reader, { from, to, number: seq, term }) =>
  either.right({ _tag: 'Ask', from, to, seq, term, data: reader.sized(Number.POSITIVE_INFINITY) })

const readAnswer: Read = (reader, { from, to, number: re, term }) =>
  either.right({ _tag: 'Answer', from, to, re, term, data: reader.sized(Number.POSITIVE_INFINITY) })

const readPropose: Read = (reader, { from, to, number: seq, term }) => {
  const heard = reader.u64()
  const commands = readCommands(reader, maxEntriesPerMessage)
  if (commands === null) return either.left(`more than ${maxEntriesPerMessage} commands`)
  return either.right({ _tag: 'Propose', from, to, seq, term, heard, commands })
}

const readProposeReply: Read = (reader, { from, to, number: re, term }) =>
  either.right({
    _tag: 'ProposeReply',
    from,
    to,
    re,
    term,
    firstIndex: reader.u64(),
    count: reader.u32(),
    refusal: readRefusal(reader),
  })

const readers: ReadonlyMap<number, Read> = new Map([
  [tags.RequestVote, readRequestVote],
  [tags.RequestVoteReply, readRequestVoteReply],
  [tags.PreVote, readPreVote],
  [tags.PreVoteReply, readPreVoteReply],
  [tags.AppendEntries, readAppendEntries],
  [tags.AppendEntriesReply, readAppendEntriesReply],
  [tags.InstallSnapshot, readInstallSnapshot],
  [tags.InstallSnapshotReply, readInstallSnapshotReply],
  [tags.ReadIndex, readReadIndex],
  [tags.ReadIndexReply, readReadIndexReply],
  [tags.TimeoutNow, readTimeoutNow],
  [tags.Propose, readPropose],
  [tags.ProposeReply, readProposeReply],
  [tags.Ask, readAsk],
  [tags.Answer, readAnswer],
])

const bytesOfConfigurations = (entries: ReadonlyArray<Entry>): number => {
  let bytes = 0
  for (const { kind, size } of entries) if (kind === 'configuration') bytes += size
  return bytes
}
