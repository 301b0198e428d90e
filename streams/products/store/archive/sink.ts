import type { ListedObject } from '../../../../src/products/store/archive/names.js'
import { having } from '../../../../src/options/checks.js'
import type { WaitOptions } from '../../../base/abort.js'

/** The options of a call to a sink. A sink may ignore them. */
export interface SinkCallOptions extends WaitOptions {
  /**
   * Call it with the number of bytes that were moved so far, or of objects that were listed. Each report renews the
   * time limit, which at a replica is a minute, plus a second for each 100 kB. Default: nobody listens.
   */
  readonly onProgress?: ((done: number) => void) | undefined
  /**
   * Lets `list` return only this many objects, those whose names sort first. Your `list` gets it only if you mark the
   * function: `Object.assign(list, { takesLimit: true })`. Do not mark a wrapper that filters the listing of another
   * sink, because the caller takes a shorter listing for the last one, and would miss the rest.
   *
   * Default: no limit, so the whole listing must fit into the heap.
   */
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
  /**
   * Lists all objects whose names begin with `prefix` and sort after `after`, in any order. Both may be empty. Each
   * object must have the length that `get` returns, because another length marks an upload that broke off. So a wrapper
   * that encrypts subtracts the bytes that it adds.
   */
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
