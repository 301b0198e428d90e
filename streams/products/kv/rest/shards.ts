import { either } from 'fp-ts'
import * as t from 'io-ts'
import { interval, map, mergeMap, type Observable, of, take, takeUntil, throwError } from 'rxjs'
import { Address } from '../../../../src/raft/state/address.js'
import { available } from '../../../../src/products/kv/shards/actions.js'
import { nameProblem } from '../../../../src/products/kv/shards/checks.js'
import type { ShardMap } from '../../../../src/products/kv/shards/map.js'
import type { ShardStep } from '../../../../src/products/kv/shards/steps.js'
import { type HttpAnswer, json, problem } from '../../../base/http/answer.js'
import { readBody } from '../../../base/http/body.js'
import { reply } from '../../../base/http/send.js'
import { present } from '../../../base/rx/present.js'
import { prefixOfText } from '../prefix.js'
import type { ShardedServer } from '../shards/shardedServer.js'
import { DispatchError } from '../../store/dispatch/dispatch.js'
import { membershipProblem } from '../json/members.js'
import { shardsOf } from '../json/shards.js'
import type { ReportedFailure } from '../reportedStage.js'
import { hostProblem, unreachable } from './newcomers.js'
import { noSuchPath } from './refused.js'
import type { Asked, Route } from './route.js'
import { subscribeFor } from '../../../base/http/requestScope.js'
import { unknownEnd$ } from '../shards/rearranging.js'

/* The groups of a sharded store: where they are, and the actions of operators. */

/** The map as this machine knows it. */
export const shardsNow = ({ context: { options } }: Asked): Observable<HttpAnswer> =>
  options.groups === null
    ? of(noSuchPath)
    : options.groups.map$.pipe(
        take(1),
        map((shards) => json(200, shardsOf(shards))),
      )

/** These are exact, because `join`, `move` and `recover` throw for a field that they do not know. */
const NewMachine = t.exact(t.intersection([t.type({ id: t.string }), t.partial({ peerAddress: Address, clientAddress: Address })]))
const Moved = t.exact(t.intersection([t.type({ group: t.number, to: t.string }), t.partial({ from: t.string })]))
const Recovered = t.exact(t.intersection([t.type({ group: t.number }), t.partial({ from: t.string })]))

const Force = t.partial({ force: t.boolean })

const Action = t.union([
  t.strict({ divide: t.string }),
  t.strict({ callOff: t.string }),
  t.strict({ join: t.union([t.string, NewMachine]) }),
  t.exact(t.intersection([t.type({ drain: t.string }), Force])),
  t.exact(t.intersection([t.type({ leave: t.string }), Force])),
  t.exact(t.intersection([t.type({ recover: Recovered }), Force])),
  t.strict({ move: Moved }),
])
type Action = t.TypeOf<typeof Action>

const oneAction =
  'The body is one action, as JSON in UTF-8: {"drain":"n2"}, {"move":{"group":2,"to":"n4"}} or ' +
  '{"join":{"id":"n4","peerAddress":{"host":"10.0.0.4","port":7501}}}.'

const strictUtf8 = new TextDecoder('utf-8', { fatal: true })

/** Of two actions in a body, one would be left out without a word. */
const actionIn = (body: Buffer): either.Either<unknown, Action> => {
  const json = either.tryCatch(() => JSON.parse(strictUtf8.decode(body)) as unknown, String)
  const isOne = (given: unknown): boolean => Action.types.filter((one) => one.is(given)).length === 1
  return either.chainW((given: unknown) => (isOne(given) ? Action.decode(given) : either.left(null)))(json)
}

const begin = (groups: ShardedServer, peers: Readonly<Record<string, string>>, action: Action): Observable<ShardStep> => {
  if ('divide' in action) return either.match(refusing, (prefix: string) => groups.divide(prefix))(prefixOfText(action.divide))
  if ('callOff' in action) return either.match(refusing, (prefix: string) => groups.callOff(prefix))(prefixOfText(action.callOff))
  if ('join' in action) {
    const machine = typeof action.join === 'string' ? { id: action.join } : action.join
    const problem = nameProblem(machine.id) ?? hostProblem(machine) ?? unreachable(groups, peers, machine)
    return problem === null ? groups.join(machine) : refusing(problem)
  }
  if ('drain' in action) return groups.drain(action.drain, { force: action.force })
  if ('recover' in action) return groups.recover(action.recover, { force: action.force })
  return 'leave' in action ? groups.leave(action.leave, { force: action.force }) : groups.move(action.move)
}

const refusing = (message: string): Observable<ShardStep> => throwError(() => new DispatchError({ _tag: 'Refused', message }))

/** Why an action failed. A check has refused it, or the reducer of the map. */
export const refusedByMap = (error: unknown): ReportedFailure => {
  if (!(error instanceof DispatchError)) throw error
  const { reason, message } = error
  if (reason._tag === 'Indeterminate') return { _tag: 'Indeterminate', index: null }
  if (reason._tag === 'NotInForce')
    return { _tag: 'NotRearranged', message: 'Some machines run an older release: upgrade all of them first.' }
  return { _tag: 'NotRearranged', message: reason._tag === 'Threw' || reason._tag === 'Refused' ? reason.message : message }
}

const fewerIn = (shards: ShardMap): { readonly warning?: string } => {
  const { length } = available(shards)
  return length < shards.copies ? { warning: `Each group has only ${length} of ${shards.copies} replicas now: join another machine.` } : {}
}

/** The time between two keep-alives, which are empty lines. A proxy may close a silent answer. */
const keepAliveMs = 1_000

/**
 * Begins an action, once. Each step is a line of JSON, and the last line is `{"done":true}`. If the client leaves, the
 * action goes on.
 */
export const onRearrange: Route['answer'] = ({ context, req, res }) => {
  const { options, buffered, closing$ } = context
  const { groups, maxBodyBytes: maxBytes, maxBufferedBytes, scheduler } = options
  const answer = (answered: HttpAnswer): void => reply(context, res, answered)
  if (groups === null) return answer(noSuchPath)
  const run = (body: Buffer): void => {
    const action = actionIn(body)
    if (either.isLeft(action)) return answer(problem(400, 'BadRequest', oneAction))
    const write = (line: string): void => {
      if (!res.headersSent) res.writeHead(200, { 'content-type': 'application/x-ndjson', 'cache-control': 'no-store' })
      res.write(`${line}\n`)
    }
    const closed$ = closing$.pipe(mergeMap((isClosing) => (isClosing ? unknownEnd$ : [])))
    const reporting = subscribeFor(res, begin(groups, options.peers, action.right).pipe(takeUntil(closed$)), {
      next: (step) => write(JSON.stringify(step)),
      error: (error: unknown) => {
        const refusal = membershipProblem(refusedByMap(error))
        if (res.headersSent) res.end(refusal.body)
        else answer(refusal)
      },
      complete: () => {
        const isRetiring = 'drain' in action.right || 'leave' in action.right
        const shards = present(groups.map$)
        write(JSON.stringify({ done: true, ...(isRetiring && shards && fewerIn(shards)) }))
        res.end()
      },
    })
    reporting.add(interval(keepAliveMs, scheduler).subscribe(() => write('')))
  }
  readBody(req, res, { maxBytes, maxBufferedBytes, buffered }, run, answer)
}
