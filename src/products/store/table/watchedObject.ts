export interface FieldListener {
  /** Returns what the reader gets in place of `value`. */
  readonly onRead: (key: string, value: unknown) => unknown
  readonly onWrite: (key: string) => void
}

interface WatchedField {
  value: unknown
  readonly get: () => unknown
}

/**
 * Watches an object that a reducer already holds, so no proxy can stand in front of it. Its fields are accessors until
 * `restore` is called.
 */
export class WatchedObject {
  readonly #object: object
  readonly #fields = new Map<string, WatchedField>()
  /** The watched keys that the object lacked. */
  readonly #added = new Set<string>()
  #listener: FieldListener | null

  constructor(object: object, listener: FieldListener | null) {
    this.#object = object
    this.#listener = listener
    for (const key of Object.keys(object)) this.watch(key)
  }

  /** True if `in` and `Object.keys` have shown a field that the object lacks. */
  showedAddedField(): boolean {
    return this.#added.size > 0
  }

  /** The value of a field, without a call of the listener. */
  peek(key: string): unknown {
    const field = this.#fieldAt(key)
    if (field !== undefined) return field.value
    return Object.hasOwn(this.#object, key) ? Reflect.get(this.#object, key) : undefined
  }

  /** Also takes a field that the object lacks. Getters and read-only fields stay unwatched. */
  watch(key: string): void {
    if (this.#listener === null) return
    const own = Object.getOwnPropertyDescriptor(this.#object, key)
    if (own !== undefined && (own.writable !== true || own.enumerable !== true)) return
    const get = (): unknown => (this.#listener === null ? field.value : this.#listener.onRead(key, field.value))
    const set = (value: unknown): void => {
      field.value = value
      this.#listener?.onWrite(key)
    }
    const field: WatchedField = { value: own?.value, get }
    if (own === undefined) this.#added.add(key)
    if (Reflect.defineProperty(this.#object, key, { get, set, enumerable: true, configurable: true })) this.#fields.set(key, field)
  }

  /** No accessor notices `delete`. This reports it as a write, if it has happened. */
  noticeDeletion(key: string): void {
    if (this.#fieldAt(key) === undefined && this.#fields.delete(key)) this.#listener?.onWrite(key)
  }

  /** Makes the fields plain again. They have only what was written to the object itself. */
  restore(): void {
    this.#listener = null
    for (const [key, { value }] of this.#fields) {
      if (this.#fieldAt(key) === undefined) continue
      if (value === undefined && this.#added.has(key)) Reflect.deleteProperty(this.#object, key)
      else Reflect.defineProperty(this.#object, key, { value, writable: true })
    }
    this.#fields.clear()
  }

  #fieldAt(key: string): WatchedField | undefined {
    const field = this.#fields.get(key)
    return field !== undefined && Object.getOwnPropertyDescriptor(this.#object, key)?.get === field.get ? field : undefined
  }
}
