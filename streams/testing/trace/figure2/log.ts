import type { TraceConfiguration, TraceEntry, TraceMember } from '../line.js'
import { must } from './must.js'

/** A configuration that is not joint. */
export type Simple = Extract<TraceConfiguration, { readonly _tag: 'Simple' }>

/*
 * The log as the paper draws it: an array. "Log entries consist of two numbers, index and term, and a command" (Figure
 * 6). It shares no code with src/raft/state/log.ts, because it checks that code.
 */

export interface ModelLog {
  /** The last entry that a snapshot replaced; 0 and 0 in a new cluster. */
  readonly baseIndex: number
  readonly baseTerm: number
  readonly baseConfiguration: TraceConfiguration
  readonly entries: ReadonlyArray<TraceEntry>
}

/**
 * A change of the log. Either these entries, and no others, replace all from `from` on; or a snapshot replaces all up
 * to `index`, and the log keeps the entries after it or not (Figure 13, 6 and 7).
 */
export type LogChange =
  | { readonly _tag: 'Entries'; readonly from: number; readonly entries: ReadonlyArray<TraceEntry> }
  | {
      readonly _tag: 'Snapshot'
      readonly index: number
      readonly term: number
      readonly configuration: TraceConfiguration
      readonly keepsSuffix: boolean
      /** The log is unchanged up to this index, with its entries or its snapshot. */
      readonly kept: number
    }

export const lastIndex = (log: ModelLog): number => log.baseIndex + log.entries.length
export const entryAt = (log: ModelLog, index: number): TraceEntry | undefined => log.entries[index - log.baseIndex - 1]
/** Null if the log holds no entry. */
export const termAt = (log: ModelLog, index: number): number | null =>
  index === log.baseIndex ? log.baseTerm : (entryAt(log, index)?.term ?? null)
export const lastTerm = (log: ModelLog): number => termAt(log, lastIndex(log))!

export const changed = (log: ModelLog, change: LogChange): ModelLog => {
  if (change._tag === 'Entries') return { ...log, entries: [...log.entries.slice(0, change.from - log.baseIndex - 1), ...change.entries] }
  const { index: baseIndex, term: baseTerm, configuration: baseConfiguration, keepsSuffix } = change
  return { baseIndex, baseTerm, baseConfiguration, entries: keepsSuffix ? log.entries.slice(baseIndex - log.baseIndex) : [] }
}

export const isSame = (a: TraceEntry | undefined, b: TraceEntry | undefined): boolean =>
  a !== undefined && b !== undefined && a.term === b.term && a.kind === b.kind && a.command === b.command

/**
 * "A server always uses the latest configuration in its log" (§6): the names of the voters, in one list, or in two
 * while it is joint.
 */
export const voterLists = (log: ModelLog): ReadonlyArray<ReadonlyArray<string>> => listsOf(configurationAt(log, lastIndex(log)))

export const configurationAt = (log: ModelLog, index: number): TraceConfiguration => {
  for (let i = index - log.baseIndex - 1; i >= 0; i--) {
    const { kind, command } = log.entries[i]!
    if (kind === 'configuration') return JSON.parse(text(command)) as TraceConfiguration
  }
  return log.baseConfiguration
}

/** The index of the latest configuration. */
export const configurationIndex = (log: ModelLog): number =>
  log.baseIndex + log.entries.findLastIndex(({ kind }) => kind === 'configuration') + 1

export const membersOf = (configuration: TraceConfiguration): ReadonlyArray<TraceMember> =>
  configuration._tag === 'Simple'
    ? [...configuration.voters, ...configuration.learners]
    : [...membersOf(configuration.old), ...membersOf(configuration.new)]

export const votersOf = (configuration: TraceConfiguration): ReadonlyArray<TraceMember> =>
  configuration._tag === 'Simple' ? configuration.voters : [...configuration.old.voters, ...configuration.new.voters]

export const isMember = (configuration: TraceConfiguration, id: string): boolean =>
  membersOf(configuration).some((member) => member.id === id)

/** The disk under which the configuration knows a server; null if it has only the server's name, or not even that. */
export const diskNameOf = (log: ModelLog, id: string): string | null =>
  membersOf(configurationAt(log, lastIndex(log))).find((member) => member.id === id)?.incarnation ?? null

/** True if the configuration does not name the disk of some voter. */
export const isAnonymous = (log: ModelLog): boolean => voterLists(log).some((voters) => voters.some((id) => diskNameOf(log, id) === null))

/** The entry with which a first leader names the disks of all. It has a version that all of them know. */
export const namingEntry = (log: ModelLog, term: number, disks: ReadonlyMap<string, string | null>, known = Infinity): TraceEntry => {
  const named = (member: TraceMember): TraceMember => ({ ...member, incarnation: member.incarnation ?? disks.get(member.id) ?? null })
  const configuration = configurationAt(log, lastIndex(log))
  must(configuration._tag === 'Simple', 'a first leader is elected by a configuration that is not joint')
  const { voters, learners } = configuration
  const opening = {
    ...configuration,
    ...(known < (configuration.version ?? 1) && { version: known }),
    voters: voters.map(named),
    learners: learners.map(named),
  }
  return configurationEntry(opening, term)
}

export const configurationEntry = (configuration: TraceConfiguration, term: number): TraceEntry => ({
  term,
  kind: 'configuration',
  command: hex(JSON.stringify(configuration)),
})

const listsOf = (configuration: TraceConfiguration): ReadonlyArray<ReadonlyArray<string>> =>
  (configuration._tag === 'Simple' ? [configuration] : [configuration.old, configuration.new]).map(({ voters }) =>
    voters.map(({ id }) => id),
  )

const hex = (text: string): string => Array.from(text, (c) => c.charCodeAt(0).toString(16).padStart(2, '0')).join('')
const text = (hex: string): string => hex.replace(/../g, (digits) => String.fromCharCode(Number.parseInt(digits, 16)))

/** "A majority of the servers": of each list. */
export const isMajority = (lists: ReadonlyArray<ReadonlyArray<string>>, has: (id: string) => boolean): boolean =>
  lists.every((voters) => voters.filter(has).length > voters.length / 2)
