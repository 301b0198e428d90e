import { BrandedError } from '../brandedError.js'

/**
 * An option is unknown, or has a value that cannot work. Nothing was started. Every function and call throws this error
 * for an option that it does not know, and names the nearest right one. A key whose value is `undefined` passes, and so
 * do further keys in `tls`. You may spread an `App` wherever its `slices` go.
 *
 * @example
 * try {
 *   createRaft({ id: 'N 1', network, storage })
 * } catch (error) {
 *   if (error instanceof InvalidOption) console.error(error.option, error.message)
 * }
 */
export class InvalidOption extends BrandedError {
  /** @internal */
  static override readonly brand = 'rxraft.InvalidOption'
  override readonly name = 'InvalidOption'
  constructor(
    readonly option: string,
    reason: string,
  ) {
    super(`${option}: ${reason}`)
  }
}
