import { either } from 'fp-ts'
import { freeze, Immer } from 'immer'
import { BrandedError } from '../../../brandedError.js'
import { type LoggedCommand, normalizeCommand, type Reply, type StoreCommand } from '../format/command.js'
import { describeFlaw, findFlaw, isBytes, minJsonLength } from '../../../values/plain.js'
import { withCloneAdvice } from '../../../values/cloneAdvice.js'
import { stateIsFull } from '../../../values/size.js'
import { addKnown, measureIfNew, measureOf } from '../../../values/measure.js'
import { type Guard, isInherited, withOwnKeys } from '../../../inheritedNames.js'
import { checkNextState } from '../../../nextState.js'
import { withoutPollution } from '../../../pollution.js'
import { runUnderFormat } from '../table/formerReads.js'
import { checkReplicable } from '../../../values/replicable.js'
import { type AnyTable, internals, isTable, type ProducedSlice } from '../../../values/tableInternals.js'
import { isRecord, type PlacedTable, type State, tablesIn, tablesOfSlice, withField, withPartAt } from '../../../values/state.js'
import { clonePlain, fromJson, jsonPieces, stateToJson, toJson } from '../../../values/json.js'
import { ignoreRejection } from '../../../values/ignoreRejection.js'
import { InvalidOption } from '../../../options/invalidOption.js'
import { classOf } from '../../../options/kind.js'
import { explain } from '../../../options/explain.js'
import { validated } from '../../../options/standardSchema.js'
import { mutableCopy } from '../../../values/mutableCopy.js'
import { type AdaptContext, runInTransaction, type Transaction } from './context.js'
import type { AnyReducer } from './reducer.js'
import { type Answer, type Decline, isDecline, isReply, maxReplyLength } from '../../../values/reply.js'
import { type AnySlice, definition, type SliceDefinition } from './definition.js'
import { newestLogFormat, supports } from '../../../values/formats.js'
import { withOwnBytes } from './ownBytes.js'
import { isInstance, messageOf } from '../../../thrown.js'
import { allowingDeepFreeze, thawed } from '../../../values/frozenResults.js'

/** The result of one command. A reducer that throws leaves the state as it was; then `problem` says why. */
export interface ReduceResult {
  readonly state: State
  readonly problem: string | null
  /** The exception behind the problem. If the reducer itself has thrown, its `cause` is the thrown value. */
  readonly error?: unknown
  /** Absent unless the reducer answered or declined. */
  readonly reply?: Reply
  /** By how many bytes the state is larger than before. Absent if it is the same. */
  readonly growth?: number
  readonly produced?: ProducedSlice
}

/** The rules of the log under which a command is reduced, and the size of the state before it. */
export interface LogRules {
  /** The format of the log that is in force: see formats.ts. */
  readonly logFormat: number
  readonly stateBytes: number
  /** Null before format 3. */
  readonly maxStateBytes: number | null
  /** Lets the leader watch the run, and amend its result. */
  readonly wrapRecipe?: (recipe: SliceRecipe) => SliceRecipe
}

export const newestRules: LogRules = { logFormat: newestLogFormat, stateBytes: 0, maxStateBytes: null }

/** The problem of a command that its reducer has declined. */
export const declinedProblem = 'The reducer declined the command.'

/** A command that may be dispatched. `command` is for the optimistic state, and `sent` goes to the server. */
export interface ValidatedCommand {
  readonly command: StoreCommand
  /** Null: it is too long, so no payload was made. */
  readonly sent: LoggedCommand | null
}

/**
 * `dispatch` throws this if a command has no reducer, or if its payload is invalid. The command was not sent.
 *
 * @example
 * try {
 *   store.dispatch(counter.added(NaN))
 * } catch (error) {
 *   if (error instanceof InvalidCommand) console.error(error.type, error.message)
 * }
 */
export class InvalidCommand extends BrandedError {
  /** @internal */
  static override readonly brand = 'rxraft.InvalidCommand'
  override readonly name = 'InvalidCommand'
  constructor(
    /** The `type` of the command. */
    readonly type: string,
    reason: string,
  ) {
    super(`${type}: ${reason}`)
  }
}

/**
 * The settings of immer are ours alone: a program may change those of its own copy. `checkReplicable` freezes what it
 * has checked. Immer would freeze first, and visit each hole of a list with a far index.
 */
const nonFreezingImmer = new Immer({ autoFreeze: false })
const freezingImmer = new Immer({ autoFreeze: true })

/** The longest problem that is kept for a client. */
export const maxProblemLength = 1_000

/** The name of the slice that a command belongs to. */
export const sliceOf = (type: string): string => type.slice(0, type.indexOf('/'))

/** Combines the slices of a store into one reducer, as Redux's `combineReducers` does. It also validates commands. */
export class RootReducer {
  readonly initial: State
  /** The tables of the initial state. A table of a later state has the indexes of the one at its place. */
  readonly tables: ReadonlyArray<PlacedTable>
  readonly slices: ReadonlyMap<string, SliceDefinition<unknown>>
  private readonly reducers = new Map<string, AnyReducer>()

  constructor(slices: Readonly<Record<string, AnySlice>>) {
    const definitions = Object.entries(slices).map(([name, slice]) => [name, definitionIn(name, slice)] as const)
    this.slices = new Map(definitions)
    for (const [name, { reducers }] of definitions)
      for (const [key, reducer] of Object.entries(reducers)) this.reducers.set(`${name}/${key}`, reducer)
    for (const [, { checkCommand }] of definitions) for (const type of this.reducers.keys()) checkCommand?.(type)
    const given = Object.fromEntries(definitions.map(([name, { initial }]) => [name, initial]))
    this.tables = tablesIn(given)
    this.initial = this.tables.reduce((state, { path, table }) => withPartAt(state, path, table), frozenCopy<State>(given, stateToJson))
  }

  /** The reducer of a command; undefined if this code does not know it. */
  reducerOf(type: string): AnyReducer | undefined {
    return this.reducers.get(type)
  }

  /**
   * A command that a program dispatches, checked. It is a copy, so the caller may change its own. Throws
   * `InvalidCommand`. A command of more than `maxBytes` may be refused before it is copied.
   */
  validate(given: StoreCommand, maxBytes = Infinity): ValidatedCommand {
    if (typeof given === 'function')
      throw new InvalidCommand('a function', 'thunks cannot be replicated: call it yourself, and dispatch its result')
    if (typeof (given as Partial<StoreCommand> | null | undefined)?.type !== 'string')
      throw new InvalidCommand('no command', 'it has no `type`: make it with a function of a slice')
    const { type, payload } = given
    const reducer = this.reducerOf(type)
    if (reducer === undefined) throw new InvalidCommand(type, 'no slice of this store has such a reducer')
    const logged = reducer.schema === undefined ? encodePayload(reducer.codec, payload) : validated(reducer.schema, payload, 'payload')
    if (either.isLeft(logged)) throw new InvalidCommand(type, logged.left)
    const sent = copyCommand(type, logged.right, maxBytes)
    return { sent, command: sent ?? { type } }
  }

  /** Runs the reducer of a known command. An exception becomes a `problem`. */
  readonly reduce = (
    state: State,
    { type, payload, user }: LoggedCommand,
    version: number,
    rules: LogRules & Transaction['rules'] = newestRules,
    now = 0,
    adaptContext?: AdaptContext,
  ): ReduceResult => {
    const { codec, recipe } = this.reducerOf(type)!
    const name = sliceOf(type)
    let replied: Pick<ReduceResult, 'reply'> | undefined
    try {
      const runDecoded = (decoded: unknown, draft: unknown, guard?: Guard): unknown => {
        const given = { version, user: user ?? null, now }
        const context = adaptContext?.(given) ?? given
        const transaction = { name, state, initial: this.initial, rules, guard }
        const run = (): unknown => runInTransaction(context, transaction, () => ignoreRejection(recipe(draft, decoded, context)))
        const returned = runGuarded(run, rules)
        if (!isReply(returned)) {
          if (isJudged(returned, state[name], rules))
            checkNextState(returned, { draft, former: state[name], seed: this.initial[name], isSame: hasSameJson })
          return returned
        }
        replied = { reply: copyReply(returned, rules) }
        if (isDecline(returned)) throw new Error(declinedProblem) // Immer then discards the draft.
        return returned.state
      }
      const runRecipe = (draft: unknown): unknown => {
        replied = undefined
        let hasInherited = isInherited(user)
        // A reducer may change its payload. That must reach neither the command nor another run.
        const copy = supports(rules, 'changes') ? mutableCopy(payload, (text) => (hasInherited ||= isInherited(text))) : payload
        const decoded = codec.decode(copy)
        if (decoded._tag === 'Left') throw new Error(explain(decoded.left))
        // A codec may make such a name.
        if (!supports(rules, 'changes') || (!hasInherited && decoded.right === copy)) return runDecoded(decoded.right, draft)
        return withOwnKeys([decoded.right, user], draft, (guarded, guard) => runDecoded(decoded.right, guarded, guard))
      }
      return Object.assign(produceSlice(state, this.slices.get(name)!, rules.wrapRecipe?.(runRecipe) ?? runRecipe, rules), replied)
    } catch (error) {
      const problem = problemOf(error).slice(0, maxProblemLength)
      return { state, problem, ...(problem === declinedProblem ? replied : { error }) }
    }
  }
}

/**
 * In a former format each replica reduces, so a command that applied then must apply now. A promise and a slice that
 * loses its table are refused later, with better advice.
 */
const isJudged = (returned: unknown, slice: unknown, rules: LogRules): boolean =>
  returned !== undefined && supports(rules, 'changes') && classOf(returned) !== 'Promise' && !losesTable(returned, slice)

const losesTable = (returned: unknown, slice: unknown): boolean =>
  tableIn(slice) !== undefined &&
  tablesOfSlice('', slice).some(({ path: [, field] }) => field === undefined || !isRecord(returned) || !Object.hasOwn(returned, field))

const hasSameJson = (a: unknown, b: unknown): boolean => a === b || toJson(a) === toJson(b)

/** `validate` at a page. Its server runs the schema itself, so `sent` has the payload as it was given. */
export const validateAtPage = (rootReducer: RootReducer, given: StoreCommand, maxBytes = Infinity): ValidatedCommand => {
  const checked = rootReducer.validate(given, maxBytes)
  const isAsChecked = checked.sent === null || rootReducer.reducerOf(given.type)!.schema === undefined
  return isAsChecked ? checked : { ...checked, sent: copyCommand(given.type, given.payload, maxBytes) }
}

/** Changes the draft of a slice, or returns a new slice. */
export type SliceRecipe = (draft: unknown) => unknown

/** The state after a recipe has changed one slice. Throws if it must stay as it was. */
const produceSlice = (
  state: State,
  { name, withCloneInput }: SliceDefinition<unknown>,
  given: SliceRecipe,
  rules: LogRules,
): ReduceResult => {
  const { logFormat, stateBytes } = rules
  const before = state[name]
  const limit = rules.maxStateBytes ?? Infinity
  const table = tableIn(before)
  const immer = supports(rules, 'changes') ? nonFreezingImmer : freezingImmer
  const hasBytes = !supports(rules, 'changes') || hasBytesIn(before)
  const lenient: SliceRecipe = (draft) => {
    if (hasBytes) return withOwnBytes(draft, (own) => thawed(given(own), before))
    // A table is a draft of its own, so only a slice without one can stand in for its draft.
    return thawed(table === undefined ? allowingDeepFreeze(draft, given) : given(draft), before)
  }
  // In a former format each replica reduces, so a command that failed then must fail now.
  const recipe = supports(rules, 'changes') ? lenient : given
  const { fields, tables } =
    table === undefined
      ? { fields: produceWithoutTables(immer, before, recipe), tables: [] }
      : table[internals].produce(before, {
          immer,
          name,
          recipe,
          maxGrowth: limit,
          room: limit - stateBytes,
          logFormat,
          withCloneInput,
        })
  if (Object.is(fields, before) && before !== undefined && tables.length === 0) return { state, problem: null }
  const checked = checkReplicable(before, fields, { name, logFormat })
  if ('what' in checked) throw new Error(describeFlaw(checked))
  let { growth } = checked
  let next = checked.value === before ? state : withField(state, name, checked.value)
  for (const changed of tables) {
    growth += changed.table[internals].bytes - changed.before[internals].bytes
    next = withPartAt(next, changed.path, changed.table)
  }
  if (growth > 0 && stateBytes + growth > limit) throw new Error(stateIsFull)
  const value = next[name]
  if (typeof value === 'object' && value !== null && !isTable(value)) {
    if (value !== checked.value) addKnown(value)
    if (table === undefined) withoutTables.add(value)
    if (!hasBytes && !checked.addsBytes) withoutBytes.add(value)
  }
  return { state: next, problem: null, growth, produced: { fields: checked.value, tables } }
}

/** Immer makes no draft of bytes. So a reducer gets them as they are, and returns others or nothing. */
const produceWithoutTables = (immer: Immer, slice: unknown, recipe: SliceRecipe): unknown =>
  isBytes(slice) ? freeze(recipe(slice) ?? slice, true) : immer.produce(slice, recipe)

/** Slices that have no table, and those that have no bytes. So a large record is searched only once. */
const withoutTables = new WeakSet<object>()
const withoutBytes = new WeakSet<object>()

const tableIn = (slice: unknown): AnyTable | undefined => {
  if (isTable(slice)) return slice
  if (!isRecord(slice) || withoutTables.has(slice)) return undefined
  for (const field in slice) if (isTable(slice[field])) return slice[field]
  withoutTables.add(slice)
  return undefined
}

const hasBytesIn = (slice: unknown): boolean =>
  typeof slice === 'object' && slice !== null && !withoutBytes.has(slice) && measureOf(slice).hasBytes

/** A command of a page as the log will hold it. Left: why no server may reduce it. `version` is the one in force. */
export const validatePageCommand = (
  rootReducer: RootReducer,
  { type, payload }: StoreCommand,
  version: number,
): either.Either<string, StoreCommand> => {
  const refused = (why: string): either.Either<string, never> => either.left(`${type}: ${why}`.slice(0, maxProblemLength))
  const reducer = rootReducer.reducerOf(type)
  if (reducer === undefined) return refused('no slice of this store has such a reducer')
  if (reducer.since > version) return refused(`it came with version ${reducer.since}, and version ${version} is in force`)
  const flaw = whyNotReplicable(payload, 'payload')
  if (flaw !== null) return refused(flaw)
  try {
    if (reducer.schema !== undefined) return either.right(rootReducer.validate({ type, payload }).command)
    const decoded = reducer.codec.decode(payload)
    return decoded._tag === 'Left' ? refused(explain(decoded.left)) : either.right(normalizeCommand({ type, payload }))
  } catch (error) {
    return isInstance(error, InvalidCommand) ? either.left(error.message.slice(0, maxProblemLength)) : refused(messageOf(error))
  }
}

/**
 * Runs a reducer under the rules of its format. It reads the message of an exception before immer revokes the draft,
 * because that may be a getter that uses the draft.
 */
const runGuarded = <T>(run: () => T, rules: LogRules): T => {
  try {
    return withoutPollution(() => runUnderFormat(rules, run), supports(rules, 'strictReducers'))
  } catch (thrown) {
    // Before the log held changes, each replica made the problem itself, and all must make the same.
    throw new Error(problemOf(supports(rules, 'changes') ? withCloneAdvice(thrown) : thrown), { cause: thrown })
  }
}

const problemOf = (thrown: unknown): string => {
  try {
    if (isReply(thrown)) return 'Return `answer(…)` or `decline(…)`: do not throw it.'
    const message: unknown = thrown instanceof Error ? thrown.message : String(thrown)
    return typeof message === 'string' ? message : `An error with the message ${JSON.stringify(message)}`
  } catch {
    return 'It threw a value that cannot be shown.'
  }
}

const encodePayload = (codec: AnyReducer['codec'], payload: unknown): either.Either<string, unknown> => {
  const decoded = codec.decode(payload)
  if (codec.is(payload)) return either.right(codec.encode(payload))
  return either.left(decoded._tag === 'Left' ? explain(decoded.left) : `the payload is not ${codec.name}`)
}

/** Why a value cannot be replicated; null if it can. It may be `undefined` as a whole, and is then left out. */
const whyNotReplicable = (value: unknown, path: string, rules: LogRules = newestRules): string | null => {
  const flaw = value === undefined ? null : findFlaw(value, path, supports(rules, 'jsonValues'), supports(rules, 'changes'))
  return flaw === null ? null : describeFlaw(flaw)
}

const copyCommand = (type: string, payload: unknown, maxBytes: number): StoreCommand | null => {
  const flaw = whyNotReplicable(payload, 'payload')
  if (flaw !== null) throw new InvalidCommand(type, flaw)
  return minJsonLength(payload, maxBytes) > maxBytes ? null : normalizeCommand({ type, payload: clonePlain(payload) })
}

/** A copy, because the value may have parts of the draft, which end with the recipe. Throws if it cannot be kept. */
const copyReply = (returned: Answer<unknown, unknown> | Decline<unknown>, rules: LogRules): Reply => {
  const { value } = returned
  const isDeclined = isDecline(returned)
  const flaw = whyNotReplicable(value, isDeclined ? 'the reason' : 'the answer', rules)
  if (flaw !== null) throw new Error(flaw)
  const text = minJsonLength(value, maxReplyLength) > maxReplyLength ? null : toJson({ isDeclined, value })
  if (text === null || text.length > maxReplyLength)
    throw new Error(`A reply has at most ${maxReplyLength} characters as JSON: keep a larger value in the state.`)
  const reply = fromJson(text) as Reply
  freeze(reply.value, true)
  return Object.freeze(reply)
}

/** A frozen copy, as it would come out of the log. A table becomes a record. */
export const frozenCopy = <T>(value: T, write = toJson): T => {
  const copy = fromJson([...jsonPieces(value, 0, write)].join(''))
  measureIfNew(copy)
  return copy as T
}

const definitionIn = (name: string, slice: AnySlice): SliceDefinition<unknown> => {
  const found = (slice as Partial<AnySlice> | null)?.[definition]
  if (found === undefined) throw new InvalidOption(`slices.${name}`, 'must be made by `slice` or `fromSlice`')
  if (found.name !== name) throw new InvalidOption(`slices.${name}`, `has the name ${found.name}: give it the same name here`)
  return found as SliceDefinition<unknown>
}
