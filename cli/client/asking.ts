import type { IncomingMessage } from 'node:http'
import { text } from 'node:stream/consumers'
import { defer, firstValueFrom, map, race, timer } from 'rxjs'
import { Problem } from '../../streams/products/kv/json/problem.js'
import { type Connector, originOf } from '../../streams/base/http/connector.js'
import { begin, type ExchangeRequest } from '../../streams/base/http/exchange.js'
import type { Settings } from '../config/settings.js'
import { type CliOutcome, refused, unknown } from '../outcome.js'
import { connecting } from './connecting.js'
import { decoded } from './memberLines.js'
import { endpointsOf } from './withClient.js'

export interface Question extends ExchangeRequest {
  /** The command that shows what came of a change. Null: the question changes nothing, so nothing can be unknown. */
  readonly shownBy: string | null
}

/**
 * Asks one server after another until one has an answer, for at most `timeoutMs`. `read` converts the answer into an
 * outcome.
 */
export const asking = (
  settings: Settings,
  question: Question,
  timeoutMs: number,
  read: (body: IncomingMessage) => Promise<CliOutcome>,
): Promise<CliOutcome> =>
  connecting(settings, (connector) => {
    const asked$ = defer(() => askEach(connector, endpointsOf(settings), question, read))
    return firstValueFrom(race(asked$, timer(timeoutMs).pipe(map(() => late(question.shownBy, timeoutMs)))))
  })

const askEach = async (
  connector: Connector,
  endpoints: ReadonlyArray<string>,
  question: Question,
  read: (body: IncomingMessage) => Promise<CliOutcome>,
): Promise<CliOutcome> => {
  let last: CliOutcome | null = null
  let why = ''
  for (const endpoint of endpoints) {
    const begun = await firstValueFrom(begin(connector, originOf(endpoint), question))
    if (begun._tag === 'Lost' && question.shownBy !== null) return failed(question.shownBy, null)
    if (begun._tag !== 'Begun') {
      why = begun.message
      continue
    }
    const { status, body } = begun
    last = await (status === 200 ? read(body) : refusal(question.shownBy, body)).catch(() => failed(question.shownBy, null))
    // Nothing was done: another server may know a leader, or have the group.
    if (status !== 503 && status !== 421) return last
  }
  return last ?? unavailable(endpoints, why)
}

const refusal = async (shownBy: Question['shownBy'], body: IncomingMessage): Promise<CliOutcome> =>
  failed(shownBy, decoded(Problem, await text(body)))

/** The outcome if a server refused, or if its answer cannot be read. */
export const failed = (shownBy: Question['shownBy'], problem: Problem | null): CliOutcome => {
  if (problem === null)
    return shownBy === null ? notUnderstood : unknown('Lost', `The answer broke off before the change was over. ${lookFirst(shownBy)}`)
  const { tag, message } = problem.error
  return tag === 'Indeterminate' ? unknown(tag, message) : refused(tag, message)
}

const lookFirst = (shownBy: string): string => `It may have been done, or may yet be: look at \`${shownBy}\` before you ask again.`

const notUnderstood = refused(
  'NotUnderstood',
  'The answer is not understood: check that --endpoints names HTTP ports, not those for etcd or peers, and that the versions of rxraft fit.',
)

const unavailable = (endpoints: ReadonlyArray<string>, why: string): CliOutcome => {
  const asked = `Asked: ${endpoints.join(', ')}. --endpoints says where servers are.`
  const lastTry = `The last try: ${why.replace(/\.?$/, '.')}`
  return refused('Unavailable', `No server answers. ${asked} ${lastTry}`)
}

const late = (shownBy: Question['shownBy'], timeoutMs: number): CliOutcome =>
  shownBy === null
    ? refused('Timeout', `No server answered within ${timeoutMs} ms: see \`rxraft status\`.`)
    : unknown('Timeout', `The change was not over within ${timeoutMs} ms. ${lookFirst(shownBy)}`)
