import type { OpenStorage } from '../../streams/storage/storage.js'
import { bytesOf as bytesIn } from '../../streams/testing/conformance/use.js'

export { done, type Opened, opened, perform, store } from '../../streams/testing/conformance/use.js'

/** The `_tag` of the error of a stream or a promise. It does not use jest. */
export const tagOf = (error: unknown): string =>
  typeof error === 'object' && error !== null && '_tag' in error ? String(error._tag) : `no refusal: ${String(error)}`

/** The bytes of a stored snapshot. */
export const bytesOf = async (open: OpenStorage, ref: number, size: number, offset = 0): Promise<Buffer> =>
  Buffer.from(await bytesIn(open, ref, size, offset))
