import type { ServerResponse } from 'node:http'
import { either } from 'fp-ts'
import { filter, interval, map, type Observable, takeUntil } from 'rxjs'
import { InvalidOption } from '../../../../src/options/invalidOption.js'
import { type Membership, membershipRequest } from '../../../server/contract/membershipRequest.js'
import type { MembersOutcome } from '../gateway/members.js'
import { type HttpAnswer, json, problem } from '../../../base/http/answer.js'
import { readBody } from '../../../base/http/body.js'
import { liveHeaders } from '../../../base/http/live.js'
import type { HttpContext } from './httpContext.js'
import { hostProblem } from './newcomers.js'
import { answerOfOther } from './outcome.js'
import type { BadText } from '../url.js'
import { refused } from './refused.js'
import { userIn } from './rights.js'
import { reply } from '../../../base/http/send.js'
import type { Asked, Route } from './route.js'
import { isFailure, lineOfStage, membershipProblem } from '../json/members.js'
import type { ReportedStage } from '../reportedStage.js'
import { jsonOfMembers } from '../../../server/members/plainStage.js'
import { subscribeFor } from '../../../base/http/requestScope.js'

/* The members of the cluster (§6): their list, and changes, which are answered stage by stage. */

/** The present members, including every change that was acknowledged before. */
export const membersNow = ({ context: { gateway, options } }: Asked): Observable<HttpAnswer> => {
  const answerOf = (outcome: MembersOutcome): HttpAnswer =>
    outcome._tag === 'Listed' ? json(200, { leader: gateway.leader(), ...jsonOfMembers(outcome.configuration) }) : answerOfOther(outcome)
  return gateway.members(options.answerTimeoutMs).pipe(map(answerOf))
}

/** Asks for a change of members, once. The first stage decides the status. Each stage is a line. */
export const onChangeMembers: Route['answer'] = ({ context, req, res, query }) => {
  const { options, gateway, buffered } = context
  const { maxBodyBytes: maxBytes, maxBufferedBytes, answerTimeoutMs: timeoutMs } = options
  const answer = (answered: HttpAnswer): void => reply(context, res, answered)
  const run = (body: Buffer): void => {
    const change = changeIn(body)
    if (either.isLeft(change)) return answer(problem(400, 'BadRequest', change.left))
    subscribeFor(res, gateway.changeMembers({ change: change.right, user: userIn(context, req).user ?? null, timeoutMs }), (outcome) => {
      if (outcome._tag === 'AuthRefused') answer(refused(outcome))
      else if (outcome._tag !== 'Begun') answer(answerOfOther(outcome))
      else if (isFailure(outcome.first)) answer(membershipProblem(outcome.first))
      // A client that has not asked for this stage may take it for the last one.
      else
        reportStages(context, res, outcome.stage$.pipe(filter(({ _tag }) => _tag !== 'Waiting' || new URLSearchParams(query).has('waits'))))
    })
  }
  readBody(req, res, { maxBytes, maxBufferedBytes, buffered }, run, answer)
}

/** `{ "add": [{ "id": "n4", … }], "promote": ["n5"], "demote": [], "remove": ["n1"] }`. */
const changeIn = (body: Buffer): either.Either<BadText, Membership> =>
  either.flatten(
    either.tryCatch(
      () => {
        const change = JSON.parse(body.toString()) as Membership
        const { add = [], move = [] } = membershipRequest(change)
        const [problem] = [...add, ...move].flatMap((server) => hostProblem(server) ?? [])
        return problem === undefined ? either.right(change) : either.left(problem)
      },
      (error) => {
        if (error instanceof SyntaxError)
          return 'The body is not JSON: send { "add": [{ "id": "n4" }] }, or "promote", "demote" or "remove".'
        if (error instanceof InvalidOption) return `${error.message}.`
        // The sentence about a value quotes it.
        if (error instanceof RangeError) return 'The body is nested too deeply.'
        throw error
      },
    ),
  )

/** The time between two keep-alives, which are empty lines. A proxy may close a silent answer. */
const keepAliveMs = 1_000

/**
 * Sends the stages, a line of JSON each, until the change is over. A slow client misses stages of `CatchingUp`, so the
 * queue stays short. If the client leaves or this server stops, the change goes on.
 */
const reportStages = (
  { options: { scheduler }, counted, closing$ }: HttpContext,
  res: ServerResponse,
  progress: Observable<ReportedStage>,
): void => {
  counted.answers['2xx'] = (counted.answers['2xx'] ?? 0) + 1
  res.writeHead(200, { 'content-type': 'application/x-ndjson', ...liveHeaders })
  let isOver = false
  const report = (stage: ReportedStage): void => {
    isOver = stage._tag === 'Committed' || isFailure(stage)
    if (stage._tag !== 'CatchingUp' || !res.writableNeedDrain) res.write(lineOfStage(stage))
  }
  const keepAlive = interval(keepAliveMs, scheduler).subscribe(() => {
    if (!res.writableNeedDrain) res.write('\n')
  })
  const reporting = subscribeFor(res, progress.pipe(takeUntil(closing$.pipe(filter((isClosing) => isClosing)))), {
    next: report,
    complete: () => {
      keepAlive.unsubscribe()
      res.end(isOver ? '' : lineOfStage({ _tag: 'Indeterminate', index: null }))
    },
  })
  reporting.add(keepAlive)
}
