import { type FormatRules, supports } from '../../../../values/formats.js'
import type { AdaptContext } from '../../reduce/context.js'
import type { ReducerContext } from '../../reduce/reducer.js'

/** The problem of a command without a time, whose reducer reads `now`. */
export const missingTimeProblem = 'Commands have no `now` until rxraft is upgraded on every server.'

/**
 * The prototype of a context from before `user` or `now`. Only a reducer that names such a field meets it. One that
 * keeps, copies, lists or answers its context sees the object that the release of its entry made.
 */
const laterFields: object = new Proxy(Object.prototype, {
  get: (prototype, key, context): unknown => {
    if (key === 'now') throw new Error(missingTimeProblem)
    return key === 'user' ? null : Reflect.get(prototype, key, context)
  },
})

/** Makes the context of a command without a time. */
export const withoutTime =
  (rules: FormatRules): AdaptContext =>
  ({ version, user }) => {
    const fields = supports(rules, 'users') || user !== null ? { version, user } : { version }
    return Object.setPrototypeOf(fields, laterFields) as ReducerContext
  }
