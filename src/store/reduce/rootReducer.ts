import { enablePatches, freeze, Immer } from 'immer'
import * as either from '../../either.js'
import type { LoggedCommand, Reply, StoreCommand } from '../format/command.js'
import { flawOf, isBytes, leastLengthOf, sentenceOf } from '../values/plain.js'
import { withCloneAdvice } from '../values/cloneAdvice.js'
import { stateIsFull } from '../format/size.js'
import { measureOf, trust } from '../values/measure.js'
import { withoutPollution } from './pollution.js'
import { readingAsIn } from '../table/formerReads.js'
import { replicable } from '../values/replicable.js'
import { type AnyTable, inside, type UsedRows } from '../values/tableInternals.js'
import { copyOf, isRecord, type PlacedTable, type State, tablesIn, tablesOfSlice, withPartAt } from '../values/state.js'
import { clonePlain, piecesOf, stateTextOf, textOf, valueOf } from '../values/json.js'
import { unawaited } from '../values/ignoreRejection.js'
import { InvalidOption } from '../../options/invalidOption.js'
import { explain } from '../../options/explain.js'
import { validated } from '../../options/standardSchema.js'
import { contextOf } from './context.js'
import type { AnyReducer } from './reducer.js'
import { type Answer, type Decline, isDecline, isReply } from './reply.js'
import { type AnySlice, definition, type SliceDefinition } from './definition.js'
import { newestLogFormat, supports } from '../format/formats.js'
import { withOwnBytes } from './ownBytes.js'
import { foreignFieldsOf, noPaths, type Paths } from '../values/initialPaths.js'

/** The end of one command. A reducer that throws leaves the state as it was; then `problem` says why. */
export interface Reduced {
  readonly state: State
  readonly problem: string | null
  /** Absent unless the reducer answered or declined. */
  readonly reply?: Reply
  /** By how many bytes the state is larger than before. Absent if it is the same. */
  readonly growth?: number
  readonly usedRows?: UsedRows
}

/** The rules of the log under which a command is reduced, and the size of the state before it. */
export interface Terms {
  /** The format of the log that is in force: see formats.ts. */
  readonly logFormat: number
  readonly stateBytes: number
  /** Null before format 3. */
  readonly maxStateBytes: number | null
  /** Those of `initial` that the log knows. */
  readonly paths?: Paths
}

export const newestTerms: Terms = { logFormat: newestLogFormat, stateBytes: 0, maxStateBytes: null }

/** The problem of a command that its reducer has declined. */
export const declined = 'The reducer declined the command.'

/** A command that may be dispatched: as a reducer gets it, and as it is sent. */
export interface Checked {
  readonly command: StoreCommand
  /** Null: it is too long, so no payload was made. */
  readonly sent: StoreCommand | null
}

/**
 * A command that no server could reduce. Nothing was proposed.
 *
 * @example
 * try {
 *   store.dispatch(counter.added(NaN))
 * } catch (error) {
 *   if (error instanceof InvalidCommand) console.error(error.type, error.message)
 * }
 */
export class InvalidCommand extends Error {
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
 * The settings of immer are ours alone: a program may change those of its own copy. `replicable` freezes what it has
 * checked. Immer would freeze first, and visit each hole of a list with a far index.
 */
const checkedFirst = new Immer({ autoFreeze: false })
const frozenFirst = new Immer({ autoFreeze: true })

/** The longest problem that is kept for a client. */
const maxProblem = 1_000

/** The longest answer or reason, as JSON. Every server keeps it for a retry, so this is part of the log's format. */
export const maxReply = 1 << 16

/** The name of the slice that a command belongs to. */
export const sliceOf = (type: string): string => type.slice(0, type.indexOf('/'))

/** The slices of a store as one pure function. */
export class Reducing {
  readonly initial: State
  /** The tables of the initial state. A table of a later state has the indexes of the one at its place. */
  readonly tables: ReadonlyArray<PlacedTable>
  readonly slices: ReadonlyMap<string, SliceDefinition<unknown>>
  private foreign: { readonly paths: Paths; readonly fields: ReturnType<typeof foreignFieldsOf> } | undefined

  constructor(slices: Readonly<Record<string, AnySlice>>) {
    enablePatches() // Programs give the patches of a store to immer's `applyPatches`.
    const definitions = Object.entries(slices).map(([name, slice]) => [name, definitionIn(name, slice)] as const)
    this.slices = new Map(definitions)
    const given = Object.fromEntries(definitions.map(([name, { initial }]) => [name, initial]))
    this.tables = tablesIn(given)
    this.initial = this.tables.reduce((state, { path, table }) => withPartAt(state, path, table), frozen<State>(given, stateTextOf))
  }

  /** The reducer of a command; undefined if this code does not know it. */
  reducerOf(type: string): AnyReducer | undefined {
    const slash = type.indexOf('/')
    const reducers = this.slices.get(type.slice(0, slash))?.reducers
    const name = type.slice(slash + 1)
    return reducers !== undefined && Object.hasOwn(reducers, name) ? reducers[name] : undefined
  }

  /**
   * A command that a program dispatches, checked. It is a copy, so the caller may change its own. Throws
   * `InvalidCommand`. A command of more than `maxBytes` may be refused before it is copied.
   */
  checked(given: StoreCommand, maxBytes = Infinity): Checked {
    if (typeof given === 'function')
      throw new InvalidCommand('a function', 'thunks cannot be replicated: call it yourself, and dispatch its result')
    if (typeof (given as Partial<StoreCommand> | null | undefined)?.type !== 'string')
      throw new InvalidCommand('no command', 'it has no `type`: make it with a function of a slice')
    const { type, payload } = given
    const known = this.reducerOf(type)
    if (known === undefined) throw new InvalidCommand(type, 'no slice of this store has such a reducer')
    const logged = known.schema === undefined ? encoded(known.codec, payload) : validated(known.schema, payload, 'payload')
    if (either.isLeft(logged)) throw new InvalidCommand(type, logged.left)
    const sent = checkedCopy(type, logged.right, maxBytes)
    return { sent, command: sent ?? { type } }
  }

  /** The same at a page. Its server runs the schema itself, so `sent` has the payload as it was given. */
  checkedAtPage(given: StoreCommand, maxBytes = Infinity): Checked {
    const checked = this.checked(given, maxBytes)
    const isAsChecked = checked.sent === null || this.reducerOf(given.type)!.schema === undefined
    return isAsChecked ? checked : { ...checked, sent: checkedCopy(given.type, given.payload, maxBytes) }
  }

  /** `onVersion` is called when the reducer reads the version. */
  readonly reduce = (
    state: State,
    { type, payload, user }: LoggedCommand,
    version: number,
    terms = newestTerms,
    now?: number,
    onVersion?: () => void,
  ): Reduced => {
    const { codec, recipe } = this.reducerOf(type)!
    const name = sliceOf(type)
    const failed = (problem: string): Reduced => ({ state, problem: problem.slice(0, maxProblem) })
    let replied: Pick<Reduced, 'reply'> = {}
    try {
      const decoded = codec.decode(payload)
      if (decoded._tag === 'Left') return failed(explain(decoded.left))
      const reduced = (draft: unknown): unknown => {
        const context = contextOf(terms, { version, user, now })
        if (onVersion !== undefined) Object.defineProperty(context, 'version', { get: () => (onVersion(), version) })
        const run = (): unknown => unawaited(recipe(draft, decoded.right, context))
        const returned = withProblem(() => withoutPollution(() => readingAsIn(terms, run), supports(terms, 'strictReducers')), terms)
        if (!isReply(returned)) return returned
        replied = { reply: replyOf(returned, terms) }
        if (isDecline(returned)) throw new Error(declined) // Immer then discards the draft.
        return returned.state
      }
      return { ...changed(state, name, keeping(this.foreignFields(terms).get(name), reduced), terms), problem: null, ...replied }
    } catch (error) {
      return { ...failed(problemOf(error)), ...(replied.reply?.isDeclined === true && replied) }
    }
  }

  private foreignFields({ paths = noPaths }: Terms): ReturnType<typeof foreignFieldsOf> {
    if (this.foreign?.paths !== paths) this.foreign = { paths, fields: foreignFieldsOf(this.initial, paths) }
    return this.foreign.fields
  }
}

type SliceRecipe = (draft: unknown) => unknown

/**
 * Other code has brought these fields. They stay if this code returns another slice, so that a deployment can be
 * undone.
 */
const keeping = (fields: ReadonlyArray<string> | undefined, recipe: SliceRecipe): SliceRecipe => {
  if (fields === undefined) return recipe
  return (draft) => {
    const returned = recipe(draft)
    if (returned === draft || !isRecord(returned) || !isRecord(draft)) return returned
    const lost = fields.filter((field) => Object.hasOwn(draft, field) && !Object.hasOwn(returned, field))
    return lost.length === 0 ? returned : Object.assign(copyOf(returned), Object.fromEntries(lost.map((field) => [field, draft[field]])))
  }
}

/** The state after a recipe has changed one slice. Throws if it must stay as it was. */
const changed = (state: State, name: string, given: SliceRecipe, terms: Terms): Omit<Reduced, 'problem'> => {
  const { logFormat, stateBytes } = terms
  const before = state[name]
  const limit = terms.maxStateBytes ?? Infinity
  const table = tableIn(before)
  const usedRows: UsedRows = new Map()
  const immer = supports(terms, 'changes') ? checkedFirst : frozenFirst
  const hasBytes = !supports(terms, 'changes') || hasBytesIn(before)
  const recipe: SliceRecipe = hasBytes && supports(terms, 'changes') ? (draft) => withOwnBytes(draft, given) : given
  const next =
    table === undefined
      ? produceWithoutTables(immer, before, recipe)
      : table[inside].produce(before, { immer, name, recipe, maxGrowth: limit, room: limit - stateBytes, logFormat, usedRows })
  if (Object.is(next, before) && before !== undefined) return { state }
  const checked = replicable(before, next, { name, logFormat })
  if ('what' in checked) throw new Error(sentenceOf(checked))
  const { value, growth, addsBytes } = checked
  if (growth > 0 && stateBytes + growth > limit) throw new Error(stateIsFull)
  if (typeof value === 'object' && value !== null) {
    if (table === undefined) withoutTables.add(value)
    if (!hasBytes && !addsBytes) withoutBytes.add(value)
  }
  return { state: Object.freeze({ ...state, [name]: value }), growth, usedRows }
}

/** Immer makes no draft of bytes. So a reducer gets them as they are, and returns others or nothing. */
const produceWithoutTables = (immer: Immer, slice: unknown, recipe: SliceRecipe): unknown =>
  isBytes(slice) ? freeze(recipe(slice) ?? slice, true) : immer.produce(slice, recipe)

/** Slices that have no table, and those that have no bytes. So a large record is searched only once. */
const withoutTables = new WeakSet<object>()
const withoutBytes = new WeakSet<object>()

const tableIn = (slice: unknown): AnyTable | undefined => {
  if (typeof slice !== 'object' || slice === null || withoutTables.has(slice)) return undefined
  const table = tablesOfSlice('', slice)[0]?.table
  if (table === undefined) withoutTables.add(slice)
  return table
}

const hasBytesIn = (slice: unknown): boolean =>
  typeof slice === 'object' && slice !== null && !withoutBytes.has(slice) && measureOf(slice).hasBytes

/** A command of a page as the log will hold it. Left: why no server may reduce it. `version` is the one in force. */
export const admitted = (reducing: Reducing, { type, payload }: StoreCommand, version: number): either.Either<string, StoreCommand> => {
  const refused = (why: string): either.Either<string, never> => either.left(`${type}: ${why}`.slice(0, maxProblem))
  const known = reducing.reducerOf(type)
  if (known === undefined) return refused('no slice of this store has such a reducer')
  if (known.since > version) return refused(`it came with version ${known.since}, and version ${version} is in force`)
  const flaw = flawIn(payload, 'payload')
  if (flaw !== null) return refused(flaw)
  try {
    if (known.schema !== undefined) return either.right(reducing.checked({ type, payload }).command)
    const decoded = known.codec.decode(payload)
    return decoded._tag === 'Left' ? refused(explain(decoded.left)) : either.right(commandOf(type, payload))
  } catch (error) {
    return error instanceof InvalidCommand ? either.left(error.message.slice(0, maxProblem)) : refused(String(error))
  }
}

/** Reads what a recipe throws while its draft is still there: the message may be a getter over that. */
const withProblem = <T>(run: () => T, terms: Terms): T => {
  try {
    return run()
  } catch (thrown) {
    // Before the log held changes, each replica made the problem itself, and all must make the same.
    throw new Error(problemOf(supports(terms, 'changes') ? withCloneAdvice(thrown) : thrown), { cause: thrown })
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

const commandOf = (type: string, payload: unknown): StoreCommand => (payload === undefined ? { type } : { type, payload })

const encoded = (codec: AnyReducer['codec'], payload: unknown): either.Either<string, unknown> => {
  const decoded = codec.decode(payload)
  if (codec.is(payload)) return either.right(codec.encode(payload))
  return either.left(decoded._tag === 'Left' ? explain(decoded.left) : `the payload is not ${codec.name}`)
}

/** Why a value cannot be replicated; null if it can. It may be `undefined` as a whole, and is then left out. */
const flawIn = (value: unknown, path: string, asJson = true): string | null => {
  const flaw = value === undefined ? null : flawOf(value, path, asJson)
  return flaw === null ? null : sentenceOf(flaw)
}

const checkedCopy = (type: string, payload: unknown, maxBytes: number): StoreCommand | null => {
  const flaw = flawIn(payload, 'payload')
  if (flaw !== null) throw new InvalidCommand(type, flaw)
  return leastLengthOf(payload, maxBytes) > maxBytes ? null : clonePlain(commandOf(type, payload))
}

/** A copy, because the value may have parts of the draft, which end with the recipe. Throws if it cannot be kept. */
const replyOf = (returned: Answer<unknown, unknown> | Decline<unknown>, terms: Terms): Reply => {
  const { value } = returned
  const isDeclined = isDecline(returned)
  const flaw = flawIn(value, isDeclined ? 'the reason' : 'the answer', supports(terms, 'jsonValues'))
  if (flaw !== null) throw new Error(flaw)
  const text = leastLengthOf(value, maxReply) > maxReply ? null : textOf({ isDeclined, value })
  if (text === null || text.length > maxReply)
    throw new Error(`A reply has at most ${maxReply} characters as JSON: keep a larger value in the state.`)
  return freeze(valueOf(text) as Reply, true)
}

/** A frozen copy, as it would come out of the log. A table becomes a record. */
export const frozen = <T>(value: T, write = textOf): T => {
  const copy = valueOf([...piecesOf(value, 0, write)].join(''))
  trust(copy)
  return copy as T
}

const definitionIn = (name: string, slice: AnySlice): SliceDefinition<unknown> => {
  const found = (slice as Partial<AnySlice> | null)?.[definition]
  if (found === undefined) throw new InvalidOption(`slices.${name}`, 'must be made by `slice` or `fromSlice`')
  if (found.name !== name) throw new InvalidOption(`slices.${name}`, `has the name ${found.name}: give it the same name here`)
  return found as SliceDefinition<unknown>
}
