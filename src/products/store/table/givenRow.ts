import { current, freeze, type Immer, isDraft, original } from 'immer'
import { fromJson, stateToJson } from '../../../values/json.js'
import { isRecord } from '../../../values/state.js'
import { isLarge, LargeField } from './largeField.js'
import { ProxiedParts } from './proxiedParts.js'
import { type RowAccess, type AccessListener, draftWithBytes, type RowDraft } from './rowDraft.js'
import { type FieldListener, WatchedObject } from './watchedObject.js'

/*
 * The source of a row is the object that a reducer has passed to `set`. It may be a constant of a module, so `get`
 * drafts a copy. It may also be a new row, which the reducer goes on using. So the two are linked, field by field:
 *
 *   the source is changed:   the draft takes the value over, when it is next used
 *   the draft is changed:    a read of the source is forwarded to the draft, and the source stays as it is
 *
 * givenRows.ts decides whether forwarding was right.
 */

/** The reducer's use of a source since `get`. Only a forwarded read counts as `Read`. */
export type SourceUse = 'None' | 'Read' | 'Written'

export interface GivenRowOptions {
  readonly immer: Immer
  /** Throws for a value that no row may have. */
  readonly jsonOf: (row: unknown) => string
  readonly onAccess: () => void
  /** Asks for another run. Without it, large fields are compared as a whole too. */
  readonly onMiss: (() => void) | undefined
}

/** The draft of a row that the running reducer has set. */
export class GivenRow implements RowDraft {
  readonly row: object
  readonly given: ReadonlyArray<unknown>
  use: SourceUse = 'None'
  readonly #base: object
  readonly #draft: RowDraft
  readonly #watched: WatchedObject
  readonly #options: GivenRowOptions
  readonly #large = new Map<PropertyKey, LargeField>()
  /** The JSON of each used field, when the source and the draft last agreed. */
  readonly #agreed = new Map<string, string | undefined>()
  /** The fields of the source that were assigned since. */
  readonly #assigned = new Set<string>()
  /** The fields whose reads go to the draft, whatever their JSON is. */
  readonly #forwarded = new Set<string>()
  /** Parts of the draft that those of the source have replaced. The reducer may still hold them. */
  readonly #replaced: Array<readonly [key: string, part: unknown, json: string | undefined]> = []
  /** Null after the reducer, when the source may have revoked drafts. */
  #onUse: AccessListener | null = (key, access) => this.#prepare(key, access)

  /** Without `onForward`, no read is forwarded. */
  constructor(
    readonly source: object,
    options: GivenRowOptions,
    onForward?: () => void,
  ) {
    const { immer, jsonOf, onAccess } = options
    this.#options = options
    this.#base = fromJson(jsonOf(source)) as object
    const onUse: AccessListener = (key, access) => {
      onAccess()
      this.#onUse?.(key, access)
    }
    this.#draft = draftWithBytes(immer, this.#base, onUse, new ProxiedParts((key, value) => this.#show(key, value)))
    this.row = this.#draft.row
    this.given = this.#draft.given
    this.#watched = new WatchedObject(source, onForward === undefined ? null : this.#listen(onForward))
  }

  readonly isFlat = (): boolean => false

  readonly peek = (key: string): unknown => {
    this.#follow(key)
    return this.#draft.peek(key)
  }

  readonly changed = (isLast = false): unknown => {
    for (const key of this.#keys()) this.#follow(key)
    if (!isLast) return this.#draft.changed()
    this.#onUse = null
    for (const field of this.#large.values()) field.end()
    for (const [key, part, json] of this.#replaced) if (stateToJson(part) !== json) throw changedBothWays(key)
    return this.#draft.changed(true)
  }

  /** The fields that were changed through the draft, with their JSON. */
  changes(): FieldChanges {
    for (const key of this.#agreed.keys()) this.#watched.noticeDeletion(key)
    return [...this.#agreed.keys()].filter((key) => this.#isAhead(key)).map((key) => [key, stateToJson(this.#draft.peek(key))])
  }

  /** True if the reducer may have seen a change in the source. No accessor notices a look at its keys. */
  mayHaveShownChange(): boolean {
    return this.use === 'Read' || (this.use === 'None' && this.#watched.showedAddedField())
  }

  /** True if `other` has a value that was forwarded, in the same field. */
  sharesChangeWith(other: object): boolean {
    const jsonIn = (key: string): string => stateToJson(Object.getOwnPropertyDescriptor(other, key)?.value)
    return [...this.#forwarded].some((key) => stateToJson(this.#draft.peek(key)) === jsonIn(key))
  }

  /** Gives the source an `undefined` field, which a spread takes along, and JSON does not. */
  mark(key: string): void {
    this.#watched.watch(key)
  }

  /** Ends the forwarding. */
  unlink(): void {
    this.#watched.restore()
  }

  #listen(onForward: () => void): FieldListener {
    return {
      onRead: (key, value) => {
        if (!this.#isAhead(key)) return value
        if (this.use === 'None') this.use = 'Read'
        this.#forwarded.add(key)
        onForward()
        return Reflect.get(this.row, key) as unknown
      },
      onWrite: (key) => {
        this.use = 'Written'
        this.#assigned.add(key)
      },
    }
  }

  #prepare(key: PropertyKey | null, access: RowAccess): void {
    if (key === null) for (const one of this.#keys()) this.#followInUse(one)
    if (typeof key !== 'string') return
    this.#followInUse(key)
    if (access === 'Write' && !this.#agreed.has(key)) this.#agreed.set(key, undefined)
    if (access === 'Write' && typeof this.#watched.peek(key) === 'object') this.#forwarded.add(key)
    if (access === 'Write' || Object.hasOwn(this.source, key)) this.#watched.watch(key)
  }

  /** True if the draft has a newer value of this field than the source. */
  #isAhead(key: string): boolean {
    if (!this.#agreed.has(key) || this.#assigned.has(key)) return false
    return this.#forwarded.has(key) || this.#hasChanged(key)
  }

  #hasChanged(key: string): boolean {
    const part = this.#draft.peek(key)
    const agreed = this.#agreed.get(key)
    const isUntouched = isDraft(part) && original(part) === Reflect.get(this.#base, key) && current(part) === original(part)
    // No draft notices a write into bytes.
    return (!isUntouched || agreed?.includes('$bytes') === true) && stateToJson(part) !== agreed
  }

  #keys(): ReadonlySet<string> {
    return new Set([...Object.keys(this.#base), ...Object.keys(this.source), ...this.#agreed.keys()])
  }

  #show(key: PropertyKey, value: unknown): unknown {
    return this.#large.get(key)?.show(value) ?? value
  }

  #followInUse(key: string): void {
    const large = this.#assigned.has(key) ? undefined : this.#large.get(key)
    if (large?.skipsComparison(this.#watched.peek(key)) !== true) this.#follow(key)
  }

  #watchIfLarge(key: string): void {
    const json = this.#agreed.get(key)
    const { onMiss } = this.#options
    if (onMiss !== undefined && isLarge(json))
      this.#large.set(key, new LargeField(this.#draft.peek(key), this.#watched.peek(key), json, onMiss))
  }

  /** Brings a change of the source into the draft. */
  #follow(key: string): void {
    if (Array.isArray(this.source) && key !== 'length') this.#follow('length')
    if (!this.#agreed.has(key)) {
      if (!Object.hasOwn(this.source, key) && !Object.hasOwn(this.#base, key)) return
      this.#agreed.set(key, stateToJson(Reflect.get(this.#base, key)))
      this.#watchIfLarge(key)
    }
    this.#watched.noticeDeletion(key)
    const value = this.#watched.peek(key)
    const json = stateToJson(value)
    const isAssigned = this.#assigned.delete(key)
    if (!isAssigned && json === this.#agreed.get(key)) return
    this.#large.get(key)?.check(() => isAssigned)
    this.#large.get(key)?.end()
    this.#options.jsonOf({ [key]: value })
    const isSamePart = typeof value === 'object' && value === this.#show(key, this.#draft.peek(key))
    if (!isAssigned && !isSamePart) this.#retire(key)
    if (Array.isArray(this.source) && key === 'length') this.#retireItemsFrom(this.source.length)
    this.#agreed.set(key, json)
    if (value === undefined) Reflect.deleteProperty(this.row, key)
    else if (!isSamePart) this.#copyIn(key, json)
    this.#forwarded.delete(key)
  }

  /** A `LargeField` watches only drafts. `#retire` must keep each draft, so only the first large copies get one. */
  #copyIn(key: string, json: string): void {
    const copy = fromJson(json)
    const mayDraft = this.#options.onMiss !== undefined && this.#replaced.length < maxReplaced
    const isDrafted = mayDraft && isLarge(json) && (isRecord(copy) || Array.isArray(copy))
    Reflect.set(this.row, key, isDrafted ? this.#options.immer.createDraft(copy) : copy)
    this.#watchIfLarge(key)
  }

  /** A list that gets shorter loses these items with its new length. */
  #retireItemsFrom(length: number): void {
    for (let index = Number(this.#draft.peek('length')) - 1; index >= length; index--) {
      if (this.#agreed.has(String(index))) this.#retire(String(index))
      this.#agreed.set(String(index), undefined)
    }
  }

  /** A part of the draft is about to be replaced. No change of it may be lost, neither a past nor a later one. */
  #retire(key: string): void {
    if (this.#isAhead(key)) throw changedBothWays(key)
    const part = this.#draft.peek(key)
    if (typeof part !== 'object') return
    if (this.#replaced.length < maxReplaced || isDraft(part)) this.#replaced.push([key, part, this.#agreed.get(key)])
    else freeze(part, true)
  }
}

/** Further replaced parts are frozen, which takes no memory, but gives a less helpful error. */
const maxReplaced = 16

/** The JSON of a deleted field is undefined. */
export type FieldChanges = ReadonlyArray<readonly [key: string, json: string | undefined]>

const changedBothWays = (key: string): Error =>
  new Error(`The field ${key} of a row was changed both through \`get\` and through the object given to \`set\`: use one of them.`)
