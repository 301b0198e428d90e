import { isDraft } from 'immer'
import { fromJson } from '../../../values/json.js'
import { isKnown } from '../../../values/measure.js'
import { isBytes } from '../../../values/plain.js'
import { isRecord } from '../../../values/state.js'
import { type FieldChanges, GivenRow, type GivenRowOptions } from './givenRow.js'

/*
 * Does a source (givenRow.ts) show the changes that were made through `get`?
 *
 *   the reducer assigns to it            yes: it is not a constant
 *   it is set under several keys         no: it is a template
 *   a former run has had the same one    no: it is a constant
 *   the reducer only reads it            yes, once a second run has shown that it is new (reruns.ts)
 *   it is read, and goes to another key  the command fails: it may be meant as a row or as a template
 *   it is set again, its row is deleted  the command fails: that renames the row, and would lose the change
 */

/** A probe marks each source to find its spreads. Its result never counts. */
export type RunPurpose = 'Result' | 'Probe'

const spreadMark = 'rxraft.spread'

interface Place {
  readonly table: object
  readonly head: string
}

/** The objects that one run of a reducer puts into rows. */
export class GivenRows {
  /** How many new rows may be spreads of a source that showed a change. Only a probe can tell. */
  lookalikes = 0
  /** The first place of each source. Null for a template. */
  readonly #places = new Map<object, Place | null>()
  readonly #linked = new Map<object, GivenRow>()
  readonly #changes = new Map<object, FieldChanges>()
  /** Sources that were used both as a row and as a template. */
  readonly #ambiguous = new Set<object>()
  /** A changed row whose source has just gone to another key, without the changes. */
  #leftBehind: GivenRow | undefined
  readonly #deleted = new WeakSet<GivenRow>()
  /** True for each object that may be frozen. */
  readonly #stored = new Map<object, boolean>()
  #lastForwarded: GivenRow | undefined

  /** `constants` are the doubtful sources of the former runs. */
  constructor(
    private readonly constants: ReadonlySet<object>,
    private readonly purpose: RunPurpose,
  ) {}

  /** Notes a call of `set`. `open` is the draft that the key has. Returns true if that draft stays. */
  add(table: object, head: string, source: object, open: unknown): boolean {
    if (open !== this.#lastForwarded) this.#checkSpread(table, source)
    const linked = this.#linked.get(source)
    if (linked !== undefined && linked === open) {
      if (linked.use === 'None' && linked.changes().length > 0) linked.use = 'Read'
      return true
    }
    const place = this.#places.get(source)
    const hasOnePlace = place === undefined || (place?.table === table && place.head === head)
    this.#places.set(source, hasOnePlace ? { table, head } : null)
    if (linked === undefined) return false
    const changes = linked.use === 'Written' ? linked.changes() : []
    if (linked.use === 'Read') this.#ambiguous.add(source)
    if (linked.use === 'None' && linked.changes().length > 0) this.#leftBehind = linked
    this.#checkRenaming()
    linked.unlink()
    applyChanges(source, changes)
    this.#linked.delete(source)
    return false
  }

  /** Notes a call of `delete` for the row of this draft. */
  delete(draft: unknown): void {
    if (draft instanceof GivenRow) this.#deleted.add(draft)
    this.#checkRenaming()
  }

  draft(source: object, options: GivenRowOptions): GivenRow {
    this.#leftBehind = undefined
    if (!isRecord(source) || this.#places.get(source) === null || this.constants.has(source)) return new GivenRow(source, options)
    const row: GivenRow = new GivenRow(source, options, () => (this.#lastForwarded = row))
    this.#linked.set(source, row)
    if (this.purpose === 'Probe') row.mark(spreadMark)
    return row
  }

  /** Takes the last changes of the drafts, while these are still alive. */
  collectChanges(): void {
    for (const [source, row] of this.#linked) {
      const changes = row.changes()
      if (changes.length > 0) this.#changes.set(source, changes)
    }
  }

  unlink(): void {
    for (const row of this.#linked.values()) row.unlink()
  }

  /**
   * Notes a value for `commit` to freeze. An object with a draft in it is new, and immer may still have to replace that
   * draft. Returns true if the value has none.
   */
  store(value: unknown): boolean {
    if (typeof value !== 'object' || value === null || isBytes(value)) return true
    if (isDraft(value)) return false
    if (!this.#stored.has(value)) {
      this.#stored.set(value, true)
      for (const part of Object.values(value)) if (!this.store(part)) this.#stored.set(value, false)
    }
    return this.#stored.get(value) === true
  }

  /** A source that is also in the slice counts as read. */
  noteSourcesIn(slice: unknown): void {
    if (this.#changes.size === 0) return
    const parts = new Set([slice])
    for (const part of parts) {
      if (isDraft(part) || !(isRecord(part) || Array.isArray(part)) || isKnown(part)) continue
      const row = this.#changes.has(part) ? this.#linked.get(part) : undefined
      if (row?.use === 'None') row.use = 'Read'
      for (const inner of Object.values(part)) if (typeof inner === 'object') parts.add(inner)
    }
  }

  /** The sources that this run has taken for new ones. If one is a constant, the run is wrong. */
  doubtful(): ReadonlyArray<object> {
    return [...this.#ambiguous, ...[...this.#linked.values()].filter((row) => row.mayHaveShownChange()).map(({ source }) => source)]
  }

  has(source: object): boolean {
    return this.#places.has(source)
  }

  checkUnambiguous(): void {
    if (this.#ambiguous.size > 0) throw new Error(ambiguousSource)
  }

  /** Ends the run that counts. It freezes what was stored, as immer does, so that no later command changes it. */
  commit(): void {
    for (const [source, changes] of this.#changes) if (this.#linked.get(source)?.use !== 'None') applyChanges(source, changes)
    for (const [object, mayFreeze] of this.#stored) if (mayFreeze) Object.freeze(object)
  }

  #checkRenaming(): void {
    if (this.#leftBehind !== undefined && this.#deleted.has(this.#leftBehind)) this.#ambiguous.add(this.#leftBehind.source)
  }

  #checkSpread(table: object, other: object): void {
    const row = this.#lastForwarded
    if (row?.use !== 'Read' || this.#places.get(row.source)?.table !== table || !row.sharesChangeWith(other)) return
    this.lookalikes++
    if (spreadMark in other) this.#ambiguous.add(row.source)
  }
}

const ambiguousSource =
  'A row was changed through `get`, and then the object that it was set to went into `set` again. ' +
  'To keep the change, use the row from `get`. To start afresh, pass `set` a new object each time.'

const applyChanges = (source: object, changes: FieldChanges): void => {
  for (const [key, json] of changes) {
    if (json === undefined) Reflect.deleteProperty(source, key)
    else Reflect.set(source, key, fromJson(json))
  }
}
