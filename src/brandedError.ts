/**
 * An error whose class `instanceof` recognises across copies of this package, such as Next.js makes for its routes.
 * Each public class of errors names itself in `brand`.
 */
export abstract class BrandedError extends Error {
  /** @internal */
  declare static readonly brand: string

  /** @internal */
  static override [Symbol.hasInstance](value: unknown): boolean {
    if (Object.prototype.isPrototypeOf.call(this.prototype, value as object)) return true
    // A subclass without a brand of its own must not take the errors of its parent.
    return Object.hasOwn(this, 'brand') && (value as { constructor?: { brand?: unknown } } | null)?.constructor?.brand === this.brand
  }
}
