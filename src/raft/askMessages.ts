import * as t from 'io-ts'
import { reply, request } from './envelope.js'
import { Term } from './ids.js'
import { Bytes } from './messageFields.js'

/*
 * Requests of one server to another that are not in the paper. Raft does not read them: they are for the software
 * around it, and share its connections. So servers need no second way to reach each other.
 */

/** A server asks another something. `data` belongs to the software that runs there. */
export const Ask = t.readonly(t.type({ _tag: t.literal('Ask'), ...request, term: Term, data: Bytes }), 'Ask')
/** A message that `Ask` has checked. */
export interface Ask extends t.TypeOf<typeof Ask> {}

/** The answer to `Ask`. */
export const Answer = t.readonly(t.type({ _tag: t.literal('Answer'), ...reply, term: Term, data: Bytes }), 'Answer')
/** A message that `Answer` has checked. */
export interface Answer extends t.TypeOf<typeof Answer> {}
