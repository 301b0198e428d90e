import { type HttpAnswer, json, problem, soon } from '../../streams/base/http/answer.js'
import type { Part, Path, Rows } from '../../streams/replica/admin/dashboard.js'
import { type AdminRange, type RequestOf, Shown } from '../../streams/replica/admin/protocol.js'
import { done, type CliOutcome, refused } from '../outcome.js'
import { askOne } from '../replicas/ask.js'
import type { Cluster } from '../replicas/cluster.js'
import { valuesIn } from '../replicas/range.js'
import type { Asked } from '../replicas/status.js'
import { size } from '../view/format.js'
import { rowIn, valueIn, withFirstColumns } from './parts.js'
import { readersOf, type Survey } from './survey.js'

const rowsPerPage = 25
const maxValueBytes = 4_000_000
const maxWaitingReads = 32
const readMs = 10_000

/** The rows that a page asks for. Without an index, `search` is the beginning of their keys. Throws `InvalidOption`. */
export const rangeIn = (query: URLSearchParams): AdminRange => {
  if (!query.has('rows')) return {}
  const { by = '', search = '', after } = Object.fromEntries(query)
  const page = { limit: rowsPerPage, reverse: query.has('reverse'), ...(after !== undefined && { after }) }
  if (by !== '') return { ...page, by: by.split(','), ...(search !== '' && { is: valuesIn('The search', search) }) }
  const above = search.replace(/\uffff+$/, '').replace(/.$/s, (last) => String.fromCharCode(last.charCodeAt(0) + 1))
  return { ...page, ...(search !== '' && { from: [search] }), ...(above !== '' && { to: [above] }) }
}

export type Read = (path: Path, range: AdminRange, signal: AbortSignal) => Promise<HttpAnswer>

/** Reads the state for one page at a time, because a replica admits only a few callers. */
export const createReader = (survey: () => Survey): Read => {
  let last: Promise<unknown> = Promise.resolve()
  let waiting = 0
  return (path, range, signal) => {
    if (waiting >= maxWaitingReads) return Promise.resolve(problem(429, 'Overloaded', 'Too many reads are waiting: try again.', soon))
    waiting++
    const answer = last.then(() => readAnywhere(survey(), path, range, signal))
    last = Promise.allSettled([answer]).then(() => waiting--)
    return answer
  }
}

/** If no leader confirms a read, the replica with the latest state answers alone. */
const readAnywhere = async (survey: Survey, path: Path, range: AdminRange, signal: AbortSignal): Promise<HttpAnswer> => {
  const appliedBy = ({ status }: Asked): number => status?.lastApplied ?? 0
  const answering = survey.members.filter(({ status }) => status !== null).sort((a, b) => appliedBy(b) - appliedBy(a))
  const attempts = [
    ...readersOf(survey).map((replica) => ({ replica, isStale: false })),
    ...answering.map((replica) => ({ replica, isStale: true })),
  ]
  let answer: HttpAnswer = problem(503, 'Unavailable', 'No replica answers: the page reads again when one is back.')
  for (const { replica, isStale } of attempts) {
    if (answer.status < 500 || signal.aborted) break
    answer = await readAt(survey.cluster, replica, { _tag: 'State', path, range, isStale, isBrief: true }, signal)
  }
  return answer
}

const tooLarge = refused('TooLarge', `This value has more than ${size(maxValueBytes)}: open a part of it, or use “rxraft state”.`)

const noState = 'These replicas show no state. That needs a store, or a scanMachine.'

const readAt = async (cluster: Cluster, replica: Asked, request: RequestOf<'State'>, signal: AbortSignal): Promise<HttpAnswer> => {
  const rows: Rows['rows'][number][] = []
  let value = ''
  const onOutput = (piece: Buffer): Promise<CliOutcome | null> => {
    const text = piece.toString()
    if (text.endsWith('\n')) rows.push(...text.slice(0, -1).split('\n').map(rowIn))
    else value += text
    return Promise.resolve(value.length > maxValueBytes ? tooLarge : null)
  }
  const outcome = await askOne(cluster, replica, { request, timeoutMs: readMs, onOutput, result: Shown, onResult: done, signal })
  if (outcome._tag === 'Done') {
    const { index, page } = outcome.details as Shown
    const part = page === null ? valueIn(value, request.path) : ({ _tag: 'Rows', rows: withFirstColumns(rows), ...page } as const)
    return json(200, { ...part, index, isStale: request.isStale } satisfies Part)
  }
  const { _tag, reason, message } = outcome
  if (reason === 'NoStore') return problem(501, reason, noState)
  if (_tag === 'Elsewhere' || reason === 'Timeout' || reason === 'Disconnected') return problem(503, reason, message)
  return problem(reason === 'NotFound' ? 404 : 400, reason, message)
}
