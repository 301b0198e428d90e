import { type Immer, isDraft, original } from 'immer'
import { currentOf } from '../../../values/current.js'
import { isBytes } from '../../../values/plain.js'
import type { ProxiedParts } from './proxiedParts.js'
import { inspectKey } from './reads.js'

/** The draft of one row. */
export interface RowDraft {
  /** What the reducer gets: a proxy that behaves as immer's draft. */
  readonly row: object
  /** The row as it is now; undefined if the reducer has only read it. `isLast`: the reducer has ended. */
  readonly changed: (isLast?: boolean) => unknown
  /** Reads a field without calling `onAccess`. */
  readonly peek: (key: string) => unknown
  /** False once the reducer may hold a part of the row, and change it unnoticed. */
  readonly isFlat: () => boolean
  /** The objects that the reducer has assigned to fields. */
  readonly given: ReadonlyArray<unknown>
}

export type RowAccess = 'Read' | 'Write'

/** Is called before the access. The key is null if the reducer lists all keys. */
export type AccessListener = (key: PropertyKey | null, access: RowAccess) => void

type MutableRecord = Record<PropertyKey, unknown>

const isScalar = (value: unknown): boolean => value === null || (typeof value !== 'object' && typeof value !== 'function')

/** A slice is frozen, and the parsed line of a row is not. */
const isSliceDraft = (value: object): boolean => isDraft(value) && Object.isFrozen(original(value))

/** The slice may hold the draft of a row, which is read after immer has revoked the drafts of the slice in it. */
const detachFromSlice = (parent: object, key: PropertyKey, part: object): void => {
  if (isSliceDraft(part) && !isSliceDraft(parent)) Reflect.set(parent, key, currentOf(part))
}

/**
 * The draft of a row, and the handler of its proxy. It calls `onAccess` at each use, because immer does not tell
 * when a draft changes.
 *
 * Most reducers only read and assign fields with texts and numbers, and a shallow copy can hold that. So immer's draft
 * is made when a reducer does more.
 */
class WatchedRow implements RowDraft, ProxyHandler<MutableRecord> {
  readonly row: object
  readonly given: unknown[] = []
  #copy: MutableRecord | undefined
  /** The copy, and later immer's draft. */
  #fields: MutableRecord

  /** `written` is what `changed` returns while immer has seen no change. */
  constructor(
    private readonly immer: Immer,
    private readonly base: object,
    private readonly onAccess: AccessListener,
    private written?: object,
    private readonly parts?: ProxiedParts,
  ) {
    if (Object.getPrototypeOf(base) === Object.prototype) this.#copy = { ...base }
    this.#fields = this.#copy ?? this.#createDraft()
    this.row = new Proxy(this.#fields, this)
  }

  changed(isLast = false): unknown {
    if (this.isFlat()) return this.written
    const now = currentOf(this.#fields, isLast ? detachFromSlice : undefined)
    return now === this.base ? this.written : now
  }

  peek(key: PropertyKey): unknown {
    const value = this.#fields[key]
    return this.isFlat() && (typeof key === 'symbol' || !isScalar(value)) ? this.#draft()[key] : value
  }

  isFlat(): boolean {
    return this.#copy !== undefined
  }

  get(_: object, key: PropertyKey): unknown {
    this.onAccess(key, 'Read')
    const value = this.peek(key)
    return this.parts === undefined ? value : this.parts.read(this.#fields, key, value)
  }

  set(_: object, key: PropertyKey, value: unknown): boolean {
    this.onAccess(key, 'Write')
    if (!isScalar(value)) this.given.push(value)
    const fields = isScalar(value) && Object.hasOwn(this.base, key) ? this.#fields : this.#draft()
    fields[key] = value
    if (this.isFlat()) this.written = fields
    return true
  }

  has(_: object, key: PropertyKey): boolean {
    this.onAccess(key, 'Read')
    return key in this.#fields
  }

  ownKeys(): Array<string | symbol> {
    this.onAccess(null, 'Read')
    return Reflect.ownKeys(this.#fields)
  }

  deleteProperty(_: object, key: PropertyKey): boolean {
    this.onAccess(key, Object.hasOwn(this.#fields, key) ? 'Write' : 'Read')
    return Reflect.deleteProperty(this.#draft(), key)
  }

  getOwnPropertyDescriptor(_: object, key: PropertyKey): PropertyDescriptor | undefined {
    return Reflect.getOwnPropertyDescriptor(this.#fields, key)
  }

  defineProperty(_: object, key: PropertyKey, descriptor: PropertyDescriptor): boolean {
    return Reflect.defineProperty(this.#draft(), key, descriptor)
  }

  setPrototypeOf(_: object, prototype: object | null): boolean {
    return Reflect.setPrototypeOf(this.#draft(), prototype)
  }

  #createDraft(): MutableRecord {
    return this.immer.createDraft(this.base) as MutableRecord
  }

  #draft(): MutableRecord {
    if (this.#copy === undefined) return this.#fields
    this.#fields = Object.assign(this.#createDraft(), this.written)
    // A search may have stored a value that was assigned back since.
    this.written &&= this.base
    // `console.log` looks behind the proxy, where the copy is outdated from now on.
    Reflect.set(this.#copy, inspectKey, () => currentOf(this.#fields))
    this.#copy = undefined
    return this.#fields
  }
}

export const draftRow = (immer: Immer, base: object, onAccess: AccessListener): RowDraft => new WatchedRow(immer, base, onAccess)

/** The same for a row that is bytes, or has some. No draft notices a write into them, so it is always written. */
export const draftWithBytes = (immer: Immer, base: object, onAccess: AccessListener, parts?: ProxiedParts): RowDraft => {
  if (isBytes(base)) return { row: base, changed: () => base, given: [], peek: () => undefined, isFlat: () => true }
  return new WatchedRow(immer, base, onAccess, base, parts)
}
