import { isDraft } from 'immer'
import { mutableCopy } from '../values/mutableCopy.js'
import { stateToJson } from '../values/json.js'
import { findFlaw, isBytes } from '../values/plain.js'

/*
 * After `set(key, row)`, `get(key)` returns that same object, as a `Map` does: the table lends it. But a constant must
 * never change, and an object in several rows must give independent rows. One run cannot tell these from a new row.
 * So a reducer that reads a row which it has set runs three times as a rule, and only the last run counts:
 *
 * 1. It gets copies. They show which objects rows share, and which of those it changes through `get`.
 * 2. It gets its own objects, with copies of those shared ones, and of constants: objects that an earlier run had too.
 * 3. Run 2 may have taken another branch, with another constant. So it is undone and repeated, until none is new.
 */

/** What `get` returns for a row that shares an object. */
type Plan =
  | { readonly _tag: 'Copy' }
  /** The row itself, with copies at these paths. */
  | { readonly _tag: 'Lend'; readonly copied: ReadonlySet<string> }
  /** A draft that follows the row (givenRow.ts). */
  | { readonly _tag: 'Draft' }

/** An object in a row, or the row itself, whose path is empty. */
interface Part {
  readonly path: string
  readonly source: object
}

interface CopiedPart extends Part {
  readonly copy: object
  /** The JSON of both when the copy was made. */
  readonly json: string
}

/** What the runs of one command have shown. */
export class LoanHistory {
  /** The objects in the loans of earlier runs. */
  readonly seen = new Set<object>()
  readonly constants = new Set<object>()
  readonly plans = new Map<string, Plan>()
  /** The situations for which a plan was made. In another branch, a loan may be of another object. */
  readonly situations = new Set<string>()
  /** True while this run does as the one before. If it ends so, all that it has borrowed is new. */
  isRepeating = false
  /** The reducer calls immer's `current` or `original` on a new row. */
  needsDrafts = false
}

/** The loans of one run of a reducer. A row's `name` consists of its table and its key. */
export class Loans {
  private readonly undos = new Map<object, () => void>()
  /** The name of the row that has an object. Null: it is in several places. */
  private readonly owners = new Map<object, string | null>()
  /** By a copy: the object that it stands for. */
  private readonly origins = new Map<object, object>()
  private readonly copiedRows = new Set<object>()
  /** By the name: how often a row was lent. The two identify a loan in all runs. */
  private readonly counts = new Map<string, number>()
  /** By the loan: returns the plan for the next run, if that needs another one. */
  private readonly reviews = new Map<string, () => Plan | undefined>()

  constructor(private readonly history: LoanHistory) {}

  /** What `get` returns for a row that was set; null if it must be a draft. The row must be valid. */
  lend(name: string, row: object): object | null {
    const count = this.counts.get(name) ?? 0
    this.counts.set(name, count + 1)
    const id = `${name}${count}`
    const plan = this.history.plans.get(id)
    if (this.history.needsDrafts) return null
    if (this.isConstant(row)) return this.copyRow(name, row)
    if (this.copiedRows.has(row)) {
      // The reducer has this one from `get`, so it is no template.
      this.reviews.set(id, () => ({ _tag: 'Lend', copied: new Set() }))
      return row
    }
    const parts = this.claim(name, row)
    for (const { source } of parts) if (!isDraft(source) && !this.undos.has(source)) this.undos.set(source, backUp(source))
    this.copyParts(row, '', plan?._tag === 'Lend' ? plan.copied : undefined)
    const needsPlan = (): boolean => plan !== undefined || this.sharesAny(parts)
    const noteSituation = (): boolean => this.noteSituation(`${id}/${this.counts.get(name)}`, parts)
    if (this.isFirst || plan?._tag === 'Copy' || (plan === undefined && needsPlan())) {
      const copy = this.copyRow(name, row)
      const copied = this.pair(parts, copy)
      this.reviews.set(id, () => {
        if (!needsPlan()) return undefined
        noteSituation()
        return this.planFor(copied)
      })
      return copy
    }
    this.reviews.set(id, () => (needsPlan() && (noteSituation() || plan === undefined) ? { _tag: 'Copy' } : undefined))
    return plan?._tag === 'Draft' ? null : row
  }

  /** True if the run counts. Otherwise it must be undone and repeated. `given` has all rows that it has set. */
  settle(given: Iterable<readonly [name: string, row: unknown]>, error: unknown): boolean {
    const { history } = this
    if (!this.isFirst && this.undos.size > 0 && !history.isRepeating) {
      history.isRepeating = true
      return false
    }
    history.isRepeating = false
    if (!history.needsDrafts && error instanceof Error && expectsDraft.test(error.message)) {
      history.needsDrafts = true
      return false
    }
    for (const [name, row] of given) this.claim(name, row)
    const plans = [...this.reviews].flatMap(([id, review]) => {
      const plan = review()
      return plan === undefined || plan._tag === history.plans.get(id)?._tag ? [] : [{ id, plan }]
    })
    // While a shared object is lent, the changes through `get` look like changes of the source.
    const copies = plans.filter(({ plan }) => plan._tag === 'Copy')
    for (const { id, plan } of copies.length > 0 && !this.isFirst ? copies : plans) history.plans.set(id, plan)
    return this.isFirst ? this.undos.size === 0 : plans.length === 0
  }

  /** Restores all objects that were lent. */
  undo(): void {
    for (const [object, undo] of this.undos) {
      undo()
      this.history.seen.add(object)
    }
  }

  private get isFirst(): boolean {
    return this.history.seen.size === 0
  }

  /** True if no run has had this loan with these shared parts. */
  private noteSituation(loan: string, parts: ReadonlyArray<Part>): boolean {
    const { situations } = this.history
    const situation = [loan, ...parts.filter(({ source }) => this.isShared(source)).map(({ path }) => path)].join()
    const isNew = !situations.has(situation)
    situations.add(situation)
    return isNew
  }

  private planFor(parts: ReadonlyArray<CopiedPart>): Plan {
    const hasSourceChanged = ({ source, json }: CopiedPart): boolean => jsonOrNull(source) !== json
    const row = parts[0]!
    if (this.isShared(row.source) && !hasSourceChanged(row)) return { _tag: 'Copy' }
    const changed = parts.filter(({ source, copy, json }) => this.isShared(source) && jsonOrNull(copy) !== json)
    // In the first run, a part that has changed both ways may still prove to be a constant.
    if (changed.some(hasSourceChanged)) return { _tag: this.isFirst ? 'Copy' : 'Draft' }
    return { _tag: 'Lend', copied: new Set(changed.map(({ path }) => path)) }
  }

  /** Finds each part in the copy of its row. */
  private pair(parts: ReadonlyArray<Part>, row: object): ReadonlyArray<CopiedPart> {
    const copies = new Map([['', row]])
    return parts.map(({ path, source }) => {
      const copy = copies.get(path)!
      for (const [key, part] of objectsIn(copy)) copies.set(pathTo(path, key), part)
      this.origins.set(copy, this.origins.get(source) ?? source)
      return { path, source, copy, json: stateToJson(copy) }
    })
  }

  /** Replaces the constants below an object with copies, and also the parts at the paths of `copied`. */
  private copyParts(parent: object, path: string, copied?: ReadonlySet<string>): void {
    for (const [key, part] of objectsIn(parent)) {
      const below = pathTo(path, key)
      if (this.isConstant(part) || copied?.has(below) === true) Reflect.set(parent, key, mutableCopy(part))
      else if (!isDraft(part)) this.copyParts(part, below, copied)
    }
  }

  private copyRow(name: string, row: object): object {
    const copy = mutableCopy(row)
    this.copiedRows.add(copy)
    this.claim(name, copy)
    return copy
  }

  /** Notes the row as the owner of its objects, and lists them. It leaves out constants, and the inside of drafts. */
  private claim(name: string, row: unknown): ReadonlyArray<Part> {
    const parts: Part[] = isObject(row) && !this.isConstant(row) ? [{ path: '', source: row }] : []
    const seen = new Set<object>()
    for (const { path, source } of parts) {
      const isOwn = !seen.has(source) && (!this.owners.has(source) || this.owners.get(source) === name)
      this.owners.set(source, isOwn ? name : null)
      if (seen.has(source) || isDraft(source)) continue
      seen.add(source)
      for (const [key, part] of objectsIn(source)) if (!this.isConstant(part)) parts.push({ path: pathTo(path, key), source: part })
    }
    return parts
  }

  private sharesAny(parts: ReadonlyArray<Part>): boolean {
    return parts.some(({ source }) => this.isShared(source))
  }

  private isShared(object: object): boolean {
    const origin = this.origins.get(object) ?? object
    return isDraft(origin) || this.owners.get(origin) === null || this.owners.get(object) === null
  }

  private isConstant(object: object): boolean {
    const { history } = this
    if (!history.seen.has(object)) return Object.isFrozen(object)
    if (!history.constants.has(object)) history.isRepeating = false
    history.constants.add(object)
    return true
  }
}

const jsonOrNull = (value: object): string | null => (findFlaw(value, '', true) === null ? stateToJson(value) : null)

/** The errors of `current` and `original`, in immer's builds for development and for production. */
const expectsDraft = /^\[Immer\] .*(expects a draft|nr: 1[05]\b)/

const isObject = (value: unknown): value is object => typeof value === 'object' && value !== null

const pathTo = (path: string, key: string): string => path + JSON.stringify(key)

const objectsIn = (parent: object): ReadonlyArray<readonly [key: string, part: object]> =>
  isBytes(parent) ? [] : Object.entries(parent).filter(([, part]) => isObject(part))

/** Returns a function that gives the object its present properties again, in their order. */
const backUp = (object: object): (() => void) => {
  if (isBytes(object)) {
    const bytes = mutableCopy(object)
    return () => object.set(bytes)
  }
  if (Array.isArray(object)) {
    const items: unknown[] = object.slice()
    return () => void (Reflect.set(object, 'length', items.length) && Object.assign(object, items))
  }
  const properties = Object.getOwnPropertyDescriptors(object)
  return () => {
    for (const key of Object.keys(object).reverse()) Reflect.deleteProperty(object, key)
    for (const [key, property] of Object.entries(properties)) Reflect.defineProperty(object, key, property)
  }
}
