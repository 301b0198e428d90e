import { logIndex } from '../../../src/raft/ids.js'
import type { Message } from '../../../src/raft/messages.js'
import { voterSets } from '../../../src/raft/state/configuration.js'
import { commonPrefix } from '../../../src/raft/state/log.js'
import { leaderOf, type Server } from '../../../src/raft/state/server.js'
import { linkIn } from '../words.js'
import type { Inspection } from '../../loop/run.js'
import type { Happening } from './happening.js'
import type { Marble, Marbles } from './legend.js'

/** The signs of one happening in a row; '' for none. */
type Signs = (happening: Happening) => Marble

const roles = { Follower: 'f', PreCandidate: 'p', Candidate: 'c', Leader: 'L' } as const

/** The rows that a server can have, and the meaning of what happened to it there. */
const rows: Readonly<Record<string, Signs>> = {
  role: (h) => {
    if (h._tag === 'Stopped') return 'x'
    if (h._tag !== 'Stepped') return ''
    const { event, before, after } = h.step
    const stands = after.role._tag === 'Candidate' && after.currentTerm !== before.currentTerm
    return event._tag === 'Started' || stands || after.role._tag !== before.role._tag ? roles[after.role._tag] : ''
  },
  term: changes(({ currentTerm }) => String(currentTerm)),
  leader: changes((server) => leaderOf(server)?.slice(1) ?? '0'),
  timer: (h) => {
    if (h._tag !== 'Stepped') return ''
    // The timer of a leader runs on, and means nothing.
    if (h.step.before.role._tag === 'Leader') return ''
    if (h.step.event._tag === 'ElectionTimedOut') return 't'
    return h.step.effects.some(({ _tag }) => _tag === 'ArmElectionTimer') ? 'a' : ''
  },
  disk: (h) => (h._tag === 'Writing' && h.forMs > 0 ? 'w' : h._tag === 'Written' ? 'd' : ''),
  log: (h) => (h._tag === 'Stepped' ? appended(h.step) : ''),
  commit: changes(({ commitIndex }) => String(commitIndex)),
  voters: changes(({ log: { configuration } }) => {
    const sets = voterSets(configuration)
    return sets.length > 1 ? 'J' : String(sets[0]!.length)
  }),
  apply: (h) => (h._tag === 'Applied' ? h.command : h._tag === 'Restored' ? 'S' : ''),
  answer: (h) => (h._tag === 'Answered' ? h.sign : ''),
}

/** The rows of results that every server has. */
export const rowNames: ReadonlyArray<string> = [...Object.keys(rows), 'log after']

/** A value of a server, at its start and whenever it changes. */
function changes(of: (server: Server) => string): Signs {
  return (h) => {
    if (h._tag !== 'Stepped') return ''
    const { event, before, after } = h.step
    const now = of(after)
    return event._tag === 'Started' || now !== of(before) ? now : ''
  }
}

/** `<` if entries are removed, and then the term of each new entry. */
const appended = ({ before, after }: Inspection): string => {
  if (before.log === after.log) return ''
  const common = commonPrefix(before.log, after.log)
  return (common < before.log.lastIndex ? '<' : '') + termsAfter(after, common)
}

const termsAfter = ({ log }: Server, index: number): string =>
  log
    .from(logIndex(index + 1))
    .map(({ term }) => String(term))
    .join('')

const messageSigns: Readonly<Record<Message['_tag'], string>> = {
  PreVote: 'P',
  PreVoteReply: 'p',
  RequestVote: 'V',
  RequestVoteReply: 'v',
  AppendEntries: 'A',
  AppendEntriesReply: 'a',
  InstallSnapshot: 'S',
  InstallSnapshotReply: 's',
  ReadIndex: 'R',
  ReadIndexReply: 'r',
  Propose: 'C',
  ProposeReply: 'c',
  TimeoutNow: 'T',
  Ask: 'Q',
  Answer: 'q',
}

/** A request has a capital letter and its answer the small one. `H` is a heartbeat, `n` a refusal. */
export const signOf = (message: Message): string => {
  switch (message._tag) {
    case 'AppendEntries':
      return message.entries.length === 0 ? 'H' : 'A'
    case 'AppendEntriesReply':
      return message.success ? 'a' : 'n'
    case 'RequestVoteReply':
    case 'PreVoteReply':
      return message.voteGranted ? messageSigns[message._tag] : 'n'
    case 'ReadIndexReply':
      return message.index === null ? 'n' : 'r'
    default:
      return messageSigns[message._tag]
  }
}

/** What a row of a scenario should show: signs over time, or a word such as the log at the end. */
export type Result = Marbles | string

/** The row of that name. Throws if there is none. `added` are the rows that a test adds to each server. */
export const resultOf = (name: string, happenings: ReadonlyArray<Happening>, added: ReadonlyArray<string> = []): Result => {
  const link = linkIn(name)
  if (link !== null)
    return over(happenings, (h) => (h._tag === 'Sent' && h.id === link.from && h.message.to === link.to ? signOf(h.message) : ''))
  const [, id, what = ''] = /^(n\d+) (.+)$/.exec(name) ?? []
  const own = happenings.filter((h) => h.id === id)
  if (what === 'log after') return lastLog(own)
  const names = [...rowNames, ...added]
  if (!names.includes(what))
    throw new Error(`there is no row ${name}: a server has ${names.join(', ')}, and is given timeout, times out, fsync, client and others`)
  const signs = added.includes(what) ? undefined : rows[what]
  return over(own, (h) => (h._tag === 'Emitted' && h.row === what ? h.marble : (signs?.(h) ?? '')))
}

const over = (happenings: ReadonlyArray<Happening>, signs: Signs): Marbles =>
  happenings.map((h) => ({ at: h.at, marble: signs(h) })).filter(({ marble }) => marble !== '')

const lastLog = (happenings: ReadonlyArray<Happening>): string => {
  const last = happenings.findLast((h) => h._tag === 'Stepped')
  return last === undefined ? '' : termsAfter(last.step.after, last.step.after.log.base.index)
}
