import { supports } from '../format/formats.js'
import type { ReducerContext } from './reducer.js'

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

/** The context of a command under a format of the log. `now` is undefined for a command without a time. */
export const makeReducerContext = (rules: { readonly logFormat: number }, { version, user, now }: ContextFields): ReducerContext => {
  if (now !== undefined) return { version, user: user ?? null, now }
  const fields = supports(rules, 'users') || user !== undefined ? { version, user: user ?? null } : { version }
  return Object.setPrototypeOf(fields, laterFields) as ReducerContext
}

interface ContextFields {
  readonly version: number
  readonly user: string | undefined
  readonly now: number | undefined
}
