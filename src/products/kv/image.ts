import { KvReader, type Writer } from './bytes.js'
import { ascii, struct } from './codec.js'
import { checkOrNull, type KeysCheck } from './keysCheck.js'

/*
 * An image is a snapshot with the bytes of a store as they lie: its packed blocks, or the pages of its database. It is
 * loaded without an object for each key. Equal stores have different images, and only a state of the same layout takes
 * one. All other servers, and backups, get the portable snapshot (snapshot.ts).
 *
 *   'R' 'X' 'K' 'V'  128  the layout  the last hash check or nothing  what the layout has
 */

/** The first word of every snapshot of a store. */
export const magic = 0x564b5852
/** It stands where a portable snapshot has its version. */
const imageCode = 128

export interface ImageHeader {
  /** Names the format of the rest. A change of that format needs another name. */
  readonly layout: string
  readonly hashCheck: KeysCheck | null
}

const headerCodec = struct<ImageHeader>({ layout: ascii, hashCheck: checkOrNull })

export const writeImageHeader = (writer: Writer, header: ImageHeader): void => {
  writer.word(magic)
  writer.byte(imageCode)
  headerCodec.write(writer, header)
}

/** Null if the bytes are no image. */
export const readImageHeader = (reader: KvReader): ImageHeader | null =>
  reader.word() === magic && reader.skip(imageCode) ? headerCodec.read(reader) : null

/** `layoutOf` needs so many bytes. */
export const layoutBytes = 128

/** The layout of the image that begins with these bytes; null for any other snapshot. */
export const layoutOf = (beginning: Uint8Array): string | null => readImageHeader(new KvReader(beginning))?.layout ?? null
