import { byCodeUnit, type NodeId, nodeId } from '../../../src/raft/ids.js'
import { figure2Settings } from '../../../src/raft/settings.js'
import { defaultTuning, resolveTuning, type Tuning } from '../../server/options/options.js'
import { count, linkIn, settingsIn } from '../words.js'
import type { Row, Scenario } from './file.js'
import { type Lists, listsIn } from './lists.js'
import { errorIn, inRow } from './mistake.js'
import { columnIn, momentsOf, type Span, spansOf, valueRow } from './row.js'

/** A log as a disk holds it at the start: the term of each entry, and the server's term. */
export interface FirstLog {
  readonly terms: ReadonlyArray<number>
  readonly currentTerm: number
}

/** A server of a scenario. */
export interface ServerSetup {
  readonly id: NodeId
  /** False: it waits for a leader that adds it. */
  readonly isMember: boolean
  /** The election timeouts that it draws. The last one repeats. */
  readonly timeoutsMs: ReadonlyArray<number>
  /** Every time at which its election timer runs out; null if its timeouts decide. */
  readonly timesOutAtMs: ReadonlyArray<number> | null
  readonly fsyncMs: number
  /** Times in which a write takes longer. */
  readonly slow: ReadonlyArray<Span & { readonly fsyncMs: number }>
  readonly log: FirstLog | null
  readonly runs: ReadonlyArray<Span>
  /** The times at which it loses its disk. */
  readonly wipedAtMs: ReadonlyArray<number>
}

/** Two groups of servers, and the times in which nothing passes between them. */
export interface Cut {
  readonly sides: readonly [ReadonlyArray<NodeId>, ReadonlyArray<NodeId>]
  readonly spans: ReadonlyArray<Span>
}

/** Something that a client or an operator asks a server for. */
export interface Request {
  readonly at: number
  readonly id: NodeId
  /** `propose`, `read`, `lease read`, `transfer`, or a change of members such as `add n4`. */
  readonly what: string
  readonly sign: string
}

/** A value of a row that the test's own code reads. */
export interface Input {
  readonly at: number
  readonly row: string
  readonly sign: string
}

/** Everything that is given in a scenario of a cluster. */
export interface Setup {
  readonly tuning: Tuning
  readonly servers: ReadonlyArray<ServerSetup>
  /** `named`: the disks have names, as data directories have. `known`: the first members also know these names. */
  readonly disks: 'named' | 'known' | undefined
  readonly delayMs: number
  readonly cuts: ReadonlyArray<Cut>
  readonly requests: ReadonlyArray<Request>
  /** The names of the test's own rows, and their values. */
  readonly inputRows: ReadonlyArray<string>
  readonly inputs: ReadonlyArray<Input>
  readonly snapshotEvery: number | null
  readonly lengthMs: number
}

/** The longest election timeout of a diagram, in columns. A server draws it unless a row says otherwise. */
const timeoutColumns = 20

/** Figure 2 with times that fit in a row, or with the word `defaults` the options of `createRaft`. */
const tuningOf = (words: ReadonlyArray<string>, columnMs: number): Tuning => {
  const figure2 = {
    ...figure2Settings,
    electionTimeoutMs: { min: 4 * columnMs, max: timeoutColumns * columnMs },
    heartbeatMs: 3 * columnMs,
  }
  const settings = words.filter((word) => word !== 'defaults')
  return resolveTuning({ ...(words.includes('defaults') ? {} : figure2), ...settingsIn(settings, defaultTuning) })
}

/** The forms of the names of given rows. All others are results. */
const forms = {
  request: /^(n\d+) (client|lease read|(?:transfer|add|remove|promote|demote)(?: .*)?)$/,
  cut: /^(n\d+(?: n\d+)*) \| (n\d+(?: n\d+)*)$/,
  server: /^(n\d+) (timeout|times out|fsync|log before|runs|wiped)$/,
  slow: /^(n\d+) slow (\d+ms)$/,
  cluster: /^(cluster|column|disks|messages|snapshot every|time)$/,
  list: /^where$/,
  value: valueRow,
}

const hasForm = (name: string): boolean => Object.values(forms).some((form) => form.test(name))

/** Any other single word names an input of the test, since each result names a server. */
export const isInput = ({ name }: Pick<Row, 'name'>): boolean => /^(?!n\d+\b)[\p{L}\d_$-]+$/u.test(name) && !hasForm(name)

/** True if a row gives something. Otherwise it shows a result. */
export const isGiven = (row: Pick<Row, 'name'>): boolean => hasForm(row.name) || isInput(row)

/** With one space after its name, a given row would count as a result with a long name. */
const mustHaveGap = (row: Row): void => {
  const words = row.name.split(' ')
  const name = words.map((_, i) => words.slice(0, i).join(' ')).findLast(hasForm)
  if (name !== undefined && !isGiven(row)) throw new Error(`put two spaces after ${name} in the row ${row.name}`)
}

/** Reads the text of the row with this name, which is undefined if there is no such row. */
type ReadRow = <A>(name: string, read: (text: string | undefined) => A) => A

/** Reads the rows that are given. An error blames its row. */
export const setupOf = ({ rows }: Pick<Scenario, 'rows'>, lengthMs: number): Setup => {
  const readRow: ReadRow = (name, read) => inRow({ name }, () => read(rows.find((row) => row.name === name)?.text))
  const readEach = <A>(read: (row: Row) => ReadonlyArray<A>): ReadonlyArray<A> => rows.flatMap((row) => inRow(row, read))
  for (const row of rows) inRow(row, mustHaveGap)
  const [size = '', ...settings] = readRow('cluster', (text = '') => text.split(' '))
  if (size === '') throw errorIn(inPlaceOfCluster(rows), 'there are no servers: begin with a row such as `cluster  3`')
  const columnMs = columnIn(rows)
  const tuning = readRow('cluster', () => tuningOf(settings, columnMs))
  const { min, max } = tuning.electionTimeoutMs
  const timeoutMs = timeoutColumns * columnMs < min ? max : Math.min(timeoutColumns * columnMs, max)
  const members = Array.from({ length: readRow('cluster', () => count(size)) }, (_, i) => nodeId(`n${i + 1}`))
  const others = rows.filter(({ name }) => / (add|runs|log before)\b/.test(name)).flatMap(serversIn)
  const ids = [...new Set([...members, ...others])].sort(byCodeUnit)
  for (const row of rows) inRow(row, () => checkRow(row, rows, ids))
  const disks = readRow('disks', disksIn)
  return {
    tuning,
    servers: ids.map((id) => {
      const timesOutAtMs = readRow(`${id} times out`, (text) => (text === undefined ? null : [...momentsOf(text, columnMs).keys()]))
      const timeoutsMs = readRow(`${id} timeout`, (text) => {
        if (timesOutAtMs !== null && text !== undefined)
          throw new Error(`${id} timeout, ${id} times out: both say when it stands, so leave one out`)
        return text?.split(' ').map(milliseconds) ?? [timeoutMs]
      })
      return {
        id,
        isMember: members.includes(id),
        timeoutsMs,
        timesOutAtMs,
        fsyncMs: readRow(`${id} fsync`, (text = '0ms') => milliseconds(text)),
        slow: readEach((row) => slowIn(row, columnMs)).filter((slow) => slow.id === id),
        log: readRow(`${id} log before`, (text) => (text === undefined ? null : firstLog(text))),
        runs: readRow(`${id} runs`, (text = '^') => spansOf(text, columnMs)),
        wipedAtMs: readRow(`${id} wiped`, (text = '') => [...momentsOf(text, columnMs).keys()]),
      }
    }),
    disks,
    delayMs: readRow('messages', (text = `${columnMs}ms`) => milliseconds(text)),
    cuts: readEach((row) => cutIn(row, columnMs)),
    requests: readEach((row) => requestsIn(row, columnMs)),
    inputRows: rows.filter(isInput).map(({ name }) => name),
    inputs: readEach((row) => (isInput(row) ? inputsIn(row, columnMs, listsIn(rows)) : [])),
    snapshotEvery: readRow('snapshot every', (text) => (text === undefined ? null : count(text))),
    lengthMs,
  }
}

/** The row that should name the servers: an empty `cluster`, an unknown row with a number, or else the first row. */
const inPlaceOfCluster = (rows: ReadonlyArray<Row>): Row | undefined =>
  rows.find(({ name }) => name === 'cluster') ??
  rows.find(({ name, text }) => !hasForm(name) && /^\D+ \d/.test(`${name} ${text}`)) ??
  rows[0]

const disksIn = (text: string | undefined): Setup['disks'] => {
  if (text === undefined || text === 'named' || text === 'known') return text
  throw new Error(`disks ${text}: write named or known, or leave the row out`)
}

const inputsIn = ({ name: row, text }: Row, columnMs: number, lists: Lists): ReadonlyArray<Input> =>
  [...momentsOf(text, columnMs)].flatMap(([at, letter]) => Array.from(lists.signs(letter), (sign) => ({ at, row, sign })))

const serversIn = ({ name }: Row): ReadonlyArray<NodeId> => (name.match(/\bn\d+\b/g) ?? []).map(nodeId)

/** Throws for a row that would have no effect, or that would be true whatever happens. */
const checkRow = (row: Row, rows: ReadonlyArray<Row>, ids: ReadonlyArray<NodeId>): void => {
  const { name, text } = row
  const unknown = serversIn(row).find((id) => !ids.includes(id))
  if (unknown !== undefined)
    throw new Error(`${name}: there is no server ${unknown}. A server outside the cluster needs a row such as \`${unknown} runs  ^\``)
  const link = linkIn(name)
  if (link !== null && link.from === link.to) throw new Error(`${name}: a server sends nothing to itself`)
  if (forms.request.test(name) && text === '') throw new Error(`${name}: write two spaces after the name, then when it is asked for`)
  const countsOnce = forms.server.test(name) || forms.cluster.test(name) || isInput(row)
  if (countsOnce && rows.find((other) => other.name === name) !== row) throw new Error(`${name}: this row is there twice`)
}

const milliseconds = (text: string): number => {
  if (!text.endsWith('ms')) throw new Error(`${text}: write it as 5ms`)
  return count(text.slice(0, -2))
}

/** `1114455 T7`; without a term, that of the last entry. */
const firstLog = (text: string): FirstLog => {
  const [entries = '', currentTerm] = text.split(' T')
  const terms = Array.from(entries, count)
  return { terms, currentTerm: currentTerm === undefined ? (terms.at(-1) ?? 0) : count(currentTerm) }
}

const slowIn = ({ name, text }: Row, columnMs: number): ReadonlyArray<ServerSetup['slow'][number] & { readonly id: NodeId }> => {
  const [, id, fsync] = forms.slow.exec(name) ?? []
  if (id === undefined || fsync === undefined) return []
  return spansOf(text, columnMs).map((span) => ({ ...span, id: nodeId(id), fsyncMs: milliseconds(fsync) }))
}

const cutIn = ({ name, text }: Row, columnMs: number): ReadonlyArray<Cut> => {
  const [, a, b] = forms.cut.exec(name) ?? []
  if (a === undefined || b === undefined) return []
  return [{ sides: [a.split(' ').map(nodeId), b.split(' ').map(nodeId)], spans: spansOf(text, columnMs) }]
}

const requestsIn = ({ name, text }: Row, columnMs: number): ReadonlyArray<Request> => {
  const [, id, what] = forms.request.exec(name) ?? []
  if (id === undefined || what === undefined) return []
  return [...momentsOf(text, columnMs)].map(([at, sign]) => ({
    at,
    id: nodeId(id),
    what: what !== 'client' ? what : sign === '?' ? 'read' : 'propose',
    sign,
  }))
}
