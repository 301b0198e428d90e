import { messageOf, storageError } from '../../../storage/disk/errors.js'

/** The copy of `lmdb` in our package (tools/lmdb.js). It works where a prebuilt binary does. */
export interface Bundled {
  readonly version: string
  /** The version of the package `lmdb`, if the program has installed it. */
  readonly installedVersion: () => string | null
  readonly load: () => unknown
}

/** By its name, which a program's bundle finds too; or by its path from an entry or a chunk, for another name. */
const placesOfBundled: ReadonlyArray<string> = ['rxraft/internal/lmdb', '../../lmdb/index.cjs', '../../../lmdb/index.cjs']

/** No bundler follows a name that is a variable, so only a program that opens a state needs the engine. */
const importByName = (name: string): Promise<unknown> => import(name)

const findBundled = async (load: typeof importByName): Promise<Bundled | null> => {
  for (const place of placesOfBundled) {
    const found = await load(place).catch(() => null)
    if (found !== null) return found as Bundled
  }
  return null
}

/**
 * Loads `lmdb`: our copy, or else the installed package, which may be compiled for this system. An installed package
 * of our version comes first. It has the same binary, whose buffers serve only one copy of the JavaScript.
 */
export const loadEngine = async (load = importByName): Promise<unknown> => {
  const bundled = await findBundled(load)
  const installed = bundled?.installedVersion() ?? null
  if (bundled !== null && installed !== bundled.version) {
    try {
      return bundled.load()
    } catch (error) {
      if (installed?.startsWith('3.') !== true) throw noEngine(error)
    }
  }
  return load('lmdb').catch((error: unknown) => Promise.reject(noEngine(error)))
}

/** As an error of the storage it stays as it is, and does not count as a fault of the disk. */
const noEngine = (cause: unknown): Error => {
  const why = `A store on disk needs the package lmdb, which cannot be loaded (${messageOf(cause).split('\n')[0]}).`
  const message = `${why} Run \`npm install lmdb@3\`, which needs a compiler on some systems.`
  return Object.assign(new Error(message, { cause }), storageError('Unreadable', message))
}
