import { catchError, map, mergeMap, type Observable, of, throwError } from 'rxjs'
import { anonymous, type KvRequest } from '../../../../../src/products/kv/command.js'
import type { Caller } from '../../../../../src/products/service/caller.js'
import { key } from '../../../../../src/products/service/key.js'
import { rootGroup } from '../../../../../src/products/kv/part.js'
import type { KvResult } from '../../../../../src/products/kv/result.js'
import { resolvedClient } from '../../client/options.js'
import { resuming } from '../../client/watch.js'
import { readOfNothing } from '../../gateway/request.js'
import { type Groups, KnownParts, Refused } from '../../router/groups.js'
import { readRange } from '../../router/ranges.js'
import { type Routed, type RoutedRequest, type Router, Unanswered } from '../httpContext.js'
import type { Places } from './places.js'
import { executeIn, watchIn } from './reach.js'

/** The router behind the HTTP server of a machine. */
export const machineRouter = (places: Places): Router => {
  const { scheduler, answerTimeoutMs, leaderWaitMs, watchHeartbeatMs } = places.context.options

  /** Executes the steps of one request in any group, within its one time limit. */
  const stepsOf = (asked: RoutedRequest): Step => {
    const deadline = scheduler.now() + asked.timeoutMs
    const step: Step = (group, request) =>
      executeIn(places, group, {
        ...asked,
        request,
        timeoutMs: Math.max(1, Math.min(asked.timeoutMs, Math.ceil(deadline - scheduler.now()))),
      })
    return inHistoryOfRoot(step)
  }
  const readerOf =
    (step: Step, request: KvRequest): Groups['read'] =>
    (group, command) =>
      step(group, { ...request, command }).pipe(
        map((outcome) => {
          if (outcome._tag !== 'Replied') throw new Unanswered(outcome)
          return outcome.result
        }),
      )

  return {
    execute: (asked) => {
      const { request } = asked
      const { command, caller } = request
      const [known, step] = [new KnownParts(places.parts()), stepsOf(asked)]
      if (command._tag === 'Range')
        return readRange({ parts: known, read: readerOf(step, request) }, command).pipe(map(replied), catchError(outcomeOfError))
      const from = (group: number, one: KvRequest): Observable<Routed> =>
        step(group, one).pipe(
          mergeMap((outcome) => {
            const next = outcome._tag === 'Replied' ? known.next(group, command, outcome.result) : null
            return next === null ? of(outcome) : from(next, outsideSession(one))
          }),
        )
      if (caller._tag !== 'Session') return from(known.groupOf(command), request)
      // Group 0 keeps the sessions, and has the answers to what it applied before a divide. Another history is that of
      // a session which the client has opened in the shard.
      const holder = known.groupOf(command)
      return from(rootGroup, request).pipe(
        mergeMap((outcome) => (holder !== rootGroup && isOtherHistory(outcome) ? step(holder, request) : of(outcome))),
      )
    },
    groupsFor: (watcher) => ({
      parts: new KnownParts(places.parts()),
      read: (group, command) => {
        const request = { caller: anonymous, command }
        return readerOf(stepsOf({ request, token: watcher.token, timeoutMs: answerTimeoutMs }), request)(group, command)
      },
      watch: (group, prefix, first) => {
        const watch = watchIn(places, group, watcher)
        const transport = { send: () => [], watch: (_: string, ...rest: Parameters<typeof watch>) => watch(...rest) }
        const resolved = resolvedClient({ transport, endpoints: [`group ${group}`], scheduler, watchIdleMs: 3 * watchHeartbeatMs })
        return resuming({ ...resolved, cutOffMs: leaderWaitMs }, prefix, first)
      },
    }),
  }
}

type Step = (group: number, request: KvRequest) => Observable<Routed>

const replied = (result: KvResult): Routed => ({ _tag: 'Replied', result })

const isOtherHistory = (outcome: Routed): boolean => outcome._tag === 'Replied' && outcome.result._tag === 'OtherHistory'

const outcomeOfError = (error: unknown): Observable<Routed> => {
  if (error instanceof Refused) return of(replied(error.refusal))
  return error instanceof Unanswered ? of(error.outcome) : throwError(() => error)
}

/** A shard may have a history of its own. A request that names the history of group 0 is for all shards too. */
const inHistoryOfRoot =
  (step: Step): Step =>
  (group, request) => {
    const { history, ...unnamed } = request
    if (history === undefined || group === rootGroup || request.caller._tag === 'Session') return step(group, request)
    const ifOfRoot = (): Observable<Routed> =>
      step(rootGroup, { history, caller: anonymous, command: readOfNothing }).pipe(
        mergeMap((outcome) => (outcome._tag !== 'Replied' || isOtherHistory(outcome) ? of(outcome) : step(group, unnamed))),
      )
    return step(group, request).pipe(mergeMap((outcome) => (isOtherHistory(outcome) ? ifOfRoot() : of(outcome))))
  }

/** The request of a session for a shard, which knows no session of group 0. No header can have this idempotency key. */
const outsideSession = (request: KvRequest): KvRequest => {
  const { history: _, ...rest } = request
  if (request.caller._tag !== 'Session') return request
  const caller: Caller = { _tag: 'Once', idempotencyKey: key(`\0${request.caller.session}.${request.caller.serial}`) }
  return { ...rest, caller }
}
