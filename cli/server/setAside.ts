import { mkdir, readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { isBesideData } from '../../streams/storage/disk/layout.js'
import { rename } from '../../streams/storage/disk/rename.js'

/*
 * Files that no server may use are kept, never deleted. They go beside the data directory. That is impossible if it is
 * a mount point, or if its parent is read-only. Then they go into a folder within it, which servers ignore.
 */

/** Moves `path` out of the data in `directory`. Returns its new path. */
export const setAside = async (directory: string, path: string, name: `damaged-${string}`): Promise<string> => {
  const [beside, within] = [`${directory}.${name}`, join(directory, name)]
  try {
    await rename(path, beside)
    return beside
  } catch {
    await (path === directory ? moveWithin(directory, within) : rename(path, within))
    return within
  }
}

/** The log goes first and the identity last. So after a crash the rest is still damaged, or has no server. */
const moveWithin = async (directory: string, folder: string): Promise<void> => {
  const rank = (name: string): number => (name.endsWith('.log') ? 0 : name.startsWith('identity') ? 2 : 1)
  const names = (await readdir(directory)).filter((name) => !isBesideData(name)).sort()
  await mkdir(folder, { recursive: true, mode: 0o700 })
  for (const name of names.sort((a, b) => rank(a) - rank(b))) await rename(join(directory, name), join(folder, name))
}
