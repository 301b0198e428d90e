import { either } from 'fp-ts'
import * as t from 'io-ts'
import { firstValueFrom, map, race, timer } from 'rxjs'
import { isNodeId } from '../../src/raft/ids.js'
import { Problem } from '../../streams/products/kv/json/problem.js'
import { type Connector, originOf } from '../../streams/base/http/connector.js'
import { exchange } from '../../streams/base/http/exchange.js'
import type { CommandCall } from '../command.js'
import { type Details, done, type Json, type CliOutcome, refused, unknown } from '../outcome.js'
import { decoded } from './memberLines.js'
import { textOption } from './values.js'

export const Transferred = t.type({ leader: t.string, term: t.number })
const maxAnswerBytes = 64 << 10

export const transferred = ({ leader, term }: t.TypeOf<typeof Transferred>): CliOutcome =>
  done({ leader, term }, `${leader} leads in term ${term}\n`)

/** The server in `--to`. Null leaves the choice to the leader. `reason` is a server's word for a bad name. */
export const successorIn = (call: CommandCall, reason: string): either.Either<CliOutcome, string | null> => {
  const to = textOption(call, 'to')
  return to === null || isNodeId(to)
    ? either.right(to)
    : either.left(
        refused(reason, `--to takes the name of a voter, such as n2, and not ${JSON.stringify(to)}. \`rxraft status\` lists the names.`),
      )
}

/** The outcome from that server; null if it does not answer, so that another one can be asked. */
export const askTransfer = async (
  connector: Connector,
  endpoint: string,
  to: string | null,
  timeoutMs: number,
): Promise<CliOutcome | null> => {
  const path = `/v1/transfer${to === null ? '' : `?to=${encodeURIComponent(to)}`}`
  const question = { method: 'POST', path, headers: {}, body: new Uint8Array(0) }
  const late$ = timer(timeoutMs).pipe(map(() => ({ _tag: 'Lost' as const })))
  const asked = await firstValueFrom(race(exchange(connector, originOf(endpoint), question, maxAnswerBytes), late$))
  if (asked._tag === 'NeverSent') return null
  if (asked._tag === 'Lost')
    return unknown('Indeterminate', `${endpoint} took the request and did not answer. \`rxraft status\` tells who leads.`)
  const body = decoded(t.UnknownRecord, asked.body.toString())
  if (asked.status === 200 && Transferred.is(body)) return transferred(body)
  if (!Problem.is(body)) return refused('NotUnderstood', `The server at ${endpoint} does not run this version of rxraft.`)
  const { error, ...details } = body as typeof body & Readonly<Record<string, Json>>
  const failure = asked.status === 504 ? unknown : refused
  return failure(error.tag, error.message, details as Details)
}
