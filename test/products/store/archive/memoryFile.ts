import { defer, EMPTY, of } from 'rxjs'
import type { TextFile } from '../../../../streams/storage/disk/textFile.js'

/** A file whose text is kept in `files`. */
export const memoryFile = (path: string, files = new Map<string, string>()): TextFile => ({
  path,
  read: () => of(files.get(path) ?? null),
  write: (text) =>
    defer(() => {
      files.set(path, text)
      return EMPTY
    }),
})
