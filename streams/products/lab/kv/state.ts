import * as t from 'io-ts'
import { json } from '../../../wire/codec.js'
import type { ServiceStateMachine, Stepped } from '../service/machine.js'
import { ok, refused } from '../service/messages.js'
import { remember, type Sessions, Stamp, wasDone } from '../service/sessions.js'

/** What a clerk asks, and what the servers replicate. */
export const KvRequest = t.intersection([
  t.readonly(
    t.type({
      op: t.keyof({ Get: null, Put: null, Append: null }),
      key: t.string,
      /** Empty for `Get`. */
      value: t.string,
    }),
  ),
  Stamp,
])
export type KvRequest = t.TypeOf<typeof KvRequest>

/**
 * The keys and values after some entries of the log, and the memory of clients. No step changes a former state: a write
 * copies the map, which is short in the lab.
 */
export interface KvState {
  readonly values: ReadonlyMap<string, string>
  readonly sessions: Sessions
}

export const emptyKv: KvState = { values: new Map(), sessions: new Map() }

/** Does what was committed. A write that comes twice happens once. */
export const kvStep = (state: KvState, request: KvRequest): Stepped<KvState, string> => {
  const { op, key, value } = request
  const before = state.values.get(key)
  if (op === 'Get') return [state, before === undefined ? refused('ErrNoKey') : ok(before)]
  if (wasDone(state.sessions, request)) return [state, ok('')]
  const values = new Map(state.values).set(key, op === 'Append' && before !== undefined ? before + value : value)
  return [{ values, sessions: remember(state.sessions, request) }, ok('')]
}

/** A state as JSON. */
export const SavedKv = t.readonly(
  t.type({ values: t.readonlyArray(t.tuple([t.string, t.string])), sessions: t.readonlyArray(t.tuple([t.number, t.number])) }),
)
export interface SavedKv extends t.TypeOf<typeof SavedKv> {}

export const savedKv = ({ values, sessions }: KvState): SavedKv => ({ values: [...values], sessions: [...sessions] })

export const kvFrom = ({ values, sessions }: SavedKv): KvState => ({ values: new Map(values), sessions: new Map(sessions) })

const saved = json<SavedKv>()

export const kvMachine: ServiceStateMachine<KvState, KvRequest, string> = {
  initial: emptyKv,
  step: kvStep,
  command: KvRequest,
  codec: { encode: (state) => saved.encode(savedKv(state)), decode: (bytes) => kvFrom(saved.decode(bytes)) },
}
