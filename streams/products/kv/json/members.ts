import { membershipFailure } from '../../../sinks/membershipProgress.js'
import { type HttpAnswer, json, problem } from '../../../base/http/answer.js'
import type { ReportedFailure, ReportedStage } from '../reportedStage.js'

/* The stages of a change of members, as HTTP sends them. */

const membershipStatus: Readonly<Record<ReportedFailure['_tag'], number>> = {
  NotLeader: 421,
  ChangeInFlight: 409,
  Transferring: 409,
  TermNotCommitted: 503,
  NotCaughtUp: 409,
  UnknownIncarnation: 409,
  NoMajorityAnswers: 409,
  InvalidChange: 409,
  NotRearranged: 409,
  Overloaded: 429,
  Stopped: 503,
  Indeterminate: 504,
}

export const isFailure = (stage: ReportedStage): stage is ReportedFailure => Object.hasOwn(membershipStatus, stage._tag)

/** A change that ended early, as an answer of its own. */
export const membershipProblem = (failure: ReportedFailure): HttpAnswer & { readonly body: string } => {
  const { _tag, ...details } = failure
  const status = membershipStatus[_tag]
  if (failure._tag === 'NotRearranged') return problem(status, _tag, failure.message)
  return problem(status, _tag, membershipFailure(failure), status === 429 || status === 503 ? { 'retry-after': '1' } : {}, details)
}

/** A stage as a line of JSON. For a change that ends early, the last line is the body of the answer above. */
export const lineOfStage = (stage: ReportedStage): string => {
  if (isFailure(stage)) return membershipProblem(stage).body
  const { _tag, ...details } = stage
  return json(200, { stage: _tag, ...details }).body
}
