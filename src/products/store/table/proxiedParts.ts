import { wholeDraft } from '../../../values/current.js'

/** Returns the proxy that the reducer gets for a part of a draft, or the part itself. */
export type ShowPart = (key: PropertyKey, part: unknown) => unknown

/**
 * Shows proxies in place of the parts of one draft. A reducer's own `produce` copies a part only if it finds that very
 * object in the draft, and otherwise changes it in place. So the draft gets the proxies before immer looks into it.
 */
export class ProxiedParts {
  /** These keys wait, because an assignment marks the draft as changed, which makes its comparisons slow. */
  readonly #unstored = new Set<PropertyKey>()

  constructor(private readonly show: ShowPart) {}

  read(draft: object, key: PropertyKey, part: unknown): unknown {
    if (key === wholeDraft) this.#storeIn(draft)
    const shown = this.show(key, part)
    if (!Object.is(shown, part)) this.#unstored.add(key)
    return shown
  }

  #storeIn(draft: object): void {
    for (const key of this.#unstored) {
      this.#unstored.delete(key)
      if (key in draft) Reflect.set(draft, key, this.show(key, Reflect.get(draft, key)))
    }
  }
}
