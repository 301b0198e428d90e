import type { Draft } from 'immer'
import * as t from 'io-ts'
import { fn, record } from '../../../../src/options/checks.js'
import { checked } from '../../../../src/options/given.js'
import { InvalidOption } from '../../../../src/options/invalidOption.js'
import type { StandardSchema } from '../../../../src/options/standardSchema.js'
import { definition } from '../../../../src/products/store/reduce/definition.js'
import { InvalidCommand, sliceOf } from '../../../../src/products/store/reduce/rootReducer.js'
import { type AnyReducer, reducer, type Reducer } from '../../../../src/products/store/reduce/reducer.js'
import { unlessThrown } from '../../../../src/thrown.js'
import { type Slice, slice } from './slice.js'

/**
 * A slice of Redux Toolkit, by its structure.
 *
 * @example
 * const counterSlice: ReduxSlice<number, { added: (n: number) => { type: string; payload: number } }> = {
 *   name: 'counter',
 *   getInitialState: () => 0,
 *   caseReducers: { added: (sum: number, action: { payload: number }) => sum + action.payload },
 *   actions: { added: (n) => ({ type: 'counter/added', payload: n }) },
 * }
 */
export interface ReduxSlice<S, Actions> {
  readonly name: string
  /** The state before the first action. */
  readonly getInitialState: () => S
  /** The reducers, by name. Each gets only `{ type, payload }` as its action. */
  readonly caseReducers: object
  /**
   * The functions that make the actions. A `prepare` may not return `meta` or `error`, because only the payload is
   * replicated.
   */
  readonly actions: Actions
  /** The whole reducer, which a store only asks whether the slice has `extraReducers`. */
  readonly reducer?: (state: never, action: never) => unknown
}

/** The options of `fromSlice`. */
export interface FromSliceOptions {
  /**
   * The Standard Schemas or io-ts codecs of payloads, by the names of their reducers. A reducer without one takes any
   * JSON. Default: none.
   */
  readonly codecs?: Readonly<Record<string, t.Mixed | StandardSchema>>
}

type ActionCreator = (...args: never) => { readonly payload?: unknown }

/**
 * Makes a slice from one of Redux Toolkit's `createSlice`. The reducers and the `prepare` functions stay as they are.
 * Throws `InvalidOption` for a thunk: work that waits belongs before `dispatch`. A store throws it if the slice's
 * `extraReducers` react to one of its commands, because a command has one reducer.
 *
 * @example
 * const counterSlice = {
 *   name: 'counter',
 *   getInitialState: () => 0,
 *   caseReducers: { added: (sum: number, action: { payload: number }) => sum + action.payload },
 *   actions: { added: (n: number) => ({ type: 'counter/added', payload: n }) },
 * } // made by `createSlice`
 * const counter = fromSlice(counterSlice, { codecs: { added: t.number } })
 * createStore({ id: 'n1', network, storage, slices: { counter } }).dispatch(counter.added(2))
 */
export const fromSlice = <S, Actions extends { readonly [Name in keyof Actions]: ActionCreator }>(
  { name, getInitialState, caseReducers, actions, reducer: whole }: ReduxSlice<S, Actions>,
  options: FromSliceOptions = {},
): Slice<S, { readonly [Name in keyof Actions]: Reducer<Draft<S>, unknown, Parameters<Actions[Name]>> }> => {
  const { codecs } = checked(options, { codecs: {} as NonNullable<FromSliceOptions['codecs']> }, { codecs: record })
  fn('getInitialState', getInitialState)
  record('caseReducers', caseReducers)
  record('actions', actions)
  const unknownCodec = Object.keys(codecs).find((one) => !Object.hasOwn(caseReducers, one))
  if (unknownCodec !== undefined) throw new InvalidOption(`codecs.${unknownCodec}`, `the slice ${name} has no such reducer`)
  const reducers = Object.entries<unknown>({ ...caseReducers }).map(([key, reduce]): [string, AnyReducer] => {
    const type = `${name}/${key}`
    if (typeof reduce !== 'function')
      throw new InvalidOption(type, 'is a thunk, and a reducer cannot wait: do that work first, and dispatch its result')
    const action = (actions as unknown as Readonly<Record<string, (...args: unknown[]) => Action>>)[key]!
    fn(`actions.${key}`, action)
    return [
      key,
      reducer((codecs[key] ?? t.unknown) as t.Mixed, (draft: unknown, payload) => (reduce as CaseReducer)(draft, { type, payload }), {
        prepare: (...args: unknown[]) => payloadOf(type, action(...args)),
      }),
    ]
  })
  const made = slice({ name, initial: getInitialState(), reducers: Object.fromEntries(reducers) })
  const checkCommand = (type: string): void => {
    if (whole !== undefined && hasExtraReducer(whole as CaseReducer, type, sliceOf(type) === name))
      throw new InvalidOption(
        `slices.${name}`,
        `has \`extraReducers\` that react to ${type}, but a command runs only its own reducer: do that work there, ` +
          'merge the two slices, or dispatch a second command',
      )
  }
  return { ...made, [definition]: { ...made[definition], checkCommand } } as never
}

/**
 * A slice does not expose its `extraReducers`. But its reducer touches the state only if one of them takes the action.
 * A matcher that looks at the payload may take it too. The first touch throws, so no reducer of the user runs.
 */
const hasExtraReducer = (whole: CaseReducer, type: string, isOwn: boolean): boolean => {
  const { proxy: untouchable, revoke } = Proxy.revocable({}, {})
  revoke()
  let reads = 0
  const action = {
    payload: untouchable,
    /** The first read finds the slice's own reducer, and the matchers make the later reads. */
    get type(): string {
      return isOwn && reads++ === 0 ? '' : type
    },
  }
  return unlessThrown(() => whole(untouchable, action) === untouchable) !== true
}

type CaseReducer = (draft: unknown, action: Action & { readonly type: string }) => unknown

interface Action {
  readonly payload?: unknown
  readonly meta?: unknown
  readonly error?: unknown
}

const payloadOf = (type: string, { payload, meta, error }: Action): unknown => {
  if (meta === undefined && error === undefined) return payload
  throw new InvalidCommand(type, 'has `meta` or `error`, and only the payload is replicated: put them into the payload')
}
