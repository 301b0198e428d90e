import { type Import, importsOf, type Source } from './source.js'

/** `path → target` for each import of a source that offends. */
export const imports =
  (offends: (imported: Import, path: string) => boolean) =>
  (source: Source): ReadonlyArray<string> =>
    importsOf(source)
      .filter((imported) => offends(imported, source.path))
      .map(({ target }) => `${source.path} → ${target}`)

export const isOurs = ({ written }: Import): boolean => written.startsWith('.')
export const isIn = (path: string, ...folders: ReadonlyArray<string>): boolean =>
  folders.some((folder) => path === folder || path.startsWith(`${folder}/`))
