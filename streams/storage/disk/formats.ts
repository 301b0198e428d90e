import { either } from 'fp-ts'
import * as t from 'io-ts'
import type { StorageError } from '../storage.js'
import { storageError } from './errors.js'

/*
 * Each file begins with the number of its format:
 *
 *   1   no group, no cluster version and no addresses in configurations: read as group 0 and version 1
 *   2   the present one
 *
 * New files have the present format. So a directory of format 1 gets files of format 2 beside the old ones. The format
 * of the directory itself stands in its identity files, and rises before the first write (raiseFormat.ts).
 */

export const presentFormat = 2

type FileKind = 'data' | 'log' | 'snapshot'

/** The `format` of such files, in every version that this build reads. */
export const formatOf = <K extends FileKind>(kind: K) =>
  t.keyof({ [`rxraft ${kind} 1`]: null, [`rxraft ${kind} 2`]: null } as Record<`rxraft ${K} 1` | `rxraft ${K} 2`, null>)

/** The group that a file belongs to. Files of format 1 have none, and belong to group 0. */
export const Group = new t.Type<number, number>(
  'Group',
  (u): u is number => typeof u === 'number',
  (u, context) => (u === undefined ? t.success(0) : typeof u === 'number' ? t.success(u) : t.failure(u, context)),
  t.identity,
)

const Head = t.intersection([t.type({ format: t.string }), t.partial({ group: t.number })])

/** The number of the format that `head` names, 0 if it names none; and the group. */
export const readHead = (head: Buffer, kind: FileKind): { readonly format: number; readonly group?: number | undefined } => {
  const parsed = either.tryCatch(
    () => JSON.parse(head.toString('latin1')) as unknown,
    () => null,
  )
  const json = either.chainW((value: unknown) => Head.decode(value))(parsed)
  if (either.isLeft(json)) return { format: 0 }
  const [, number = 0] = new RegExp(`^rxraft ${kind} (\\d{1,9})$`).exec(json.right.format) ?? []
  return { format: Number(number), group: json.right.group }
}

/** Why a file that begins with `head` needs a later build of rxraft; null if this build can try to read it. */
export const madeLater = (head: Buffer, kind: FileKind): string | null => {
  const { format } = readHead(head, kind)
  return format > presentFormat ? `has format ${format}, and this version of rxraft reads formats up to ${presentFormat}` : null
}

/** A later build made `path`. Nothing was changed. */
export const unsupported = (path: string, why: string): StorageError =>
  storageError(
    'Unsupported',
    `${path} ${why}. Nothing was changed. Start this server with the version of rxraft that wrote it, or with a newer one.`,
  )
