import type { ListedObject } from '../../../../src/products/store/archive/names.js'
import { having } from '../../../../src/options/checks.js'
import type { WaitOptions } from '../../../base/abort.js'

/** The options of a call to a sink. A sink may ignore them. */
export interface SinkCallOptions extends WaitOptions {
  /** Takes the number of bytes that were moved, or of objects that were listed. Each report renews the time limit. */
  readonly onProgress?: ((done: number) => void) | undefined
  /** A `list` with the property `takesLimit` may return only this many objects, those whose names sort first. */
  readonly limit?: number | undefined
}

/**
 * The place where an archive keeps its objects, such as a directory or a bucket. Names have `/` between their parts. A
 * call that fails rejects, and is retried by its caller. Its signal is aborted when the caller stops waiting.
 */
export interface ArchiveSink {
  /** Stores an object, and resolves when it is durable. No name is written twice, and the write need not be atomic. */
  put(name: string, bytes: Uint8Array, options?: SinkCallOptions): Promise<void>
  /** Reads an object. Rejects if it is missing. */
  get(name: string, options?: SinkCallOptions): Promise<Uint8Array>
  /** Lists all objects whose names begin with `prefix` and sort after `after`, in any order. Both may be empty. */
  list(prefix: string, after: string, options?: SinkCallOptions): Promise<ReadonlyArray<ListedObject>>
  /** Deletes an object. Resolves also if it is missing. */
  delete(name: string, options?: SinkCallOptions): Promise<void>
}

/** A sink's `list`, which may ask for the option `limit`. */
interface Lister {
  (...args: Parameters<ArchiveSink['list']>): unknown
  readonly takesLimit?: boolean
}

/** Marks a `list` that asks for the option `limit`. */
export const takingLimit = <List extends Lister>(list: List): List & Pick<Lister, 'takesLimit'> => Object.assign(list, { takesLimit: true })

/** Any other `list` might pass its options to an inner sink and filter the answer, so a limit would hide objects. */
export const withLimit = ({ list }: { readonly list: Lister }, options: SinkCallOptions, limit: number | undefined): SinkCallOptions =>
  list.takesLimit === true ? { ...options, limit } : options

/** Throws `InvalidOption` if the value is not a sink. */
export const checkSink = having('put', 'get', 'list', 'delete')
