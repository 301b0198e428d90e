/** Marks what `answer` and `decline` return. No state can have it, because a state has no symbols. */
const kind: unique symbol = Symbol.for('rxraft.reply')

/** A reducer's answer of type `V`. `S` is the type of the next state, if the reducer gives one. */
export interface Answer<V, S = never> {
  readonly [kind]: 'Answer'
  readonly value: V
  readonly state: S | undefined
}

/** A reducer's refusal, with a reason of type `E`. */
export interface Decline<E> {
  readonly [kind]: 'Decline'
  readonly value: E
}

/**
 * Return `answer(value)` from a reducer to give its caller a result, which `outcome()` delivers. The changes to the
 * draft are committed too. A reducer that replaces its state passes the next state as the second argument. It works in
 * a store and in a `scanMachine`.
 *
 * @example
 * import { createStore, slice } from 'rxraft/store'
 *
 * const tickets = slice({ name: 'tickets', initial: 0, reducers: (reducer) => ({ drawn: reducer((last) => answer(last + 1, last + 1)) }) })
 * const store = createStore({ id: 'n1', network, storage, slices: { tickets } })
 * const { answer: ticket } = await store.dispatch(tickets.drawn()).outcome()
 */
export const answer = <V, S = never>(value: V, state?: S): Answer<V, S> => ({ [kind]: 'Answer', value, state })

/**
 * A reducer returns this to refuse its command. The state stays as it was, even if the draft was changed. The
 * dispatcher gets the reason from `outcome()`, with its type.
 *
 * @example
 * const booked = (slots: string[], slot: string) => (slots.includes(slot) ? decline('taken') : void slots.push(slot))
 */
export const decline = <const E>(reason: E): Decline<E> => ({ [kind]: 'Decline', value: reason })

/**
 * The longest answer or reason of a store, and the longest result of a call with an idempotency key, as JSON. Every
 * server keeps it for a retry, so this is part of the log's format.
 */
export const maxReplyLength = 1 << 16

export const isReply = (returned: unknown): returned is Answer<unknown, unknown> | Decline<unknown> =>
  typeof returned === 'object' && returned !== null && kind in returned

export const isDecline = (reply: Answer<unknown, unknown> | Decline<unknown>): reply is Decline<unknown> => reply[kind] === 'Decline'

/** The answer of a reducer that returns `R`. */
export type AnswerOf<R> = R extends Answer<infer V, unknown> ? V : R extends Decline<unknown> ? never : undefined

/** The reasons for which a reducer that returns `R` declines. */
export type ReasonOf<R> = R extends Decline<infer E> ? E : never
