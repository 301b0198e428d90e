import { open } from 'node:fs/promises'

/** The name of a new file survives a power loss only after this. Windows has no such call. */
export const syncDirectory = async (directory: string): Promise<void> => {
  if (process.platform !== 'win32') await sync(directory, 'r')
}

/** Windows syncs only a file that is open for writing. */
export const syncFile = (path: string): Promise<void> => sync(path, 'r+')

const sync = async (path: string, flags: string): Promise<void> => {
  const handle = await open(path, flags)
  try {
    await handle.sync()
  } finally {
    await handle.close()
  }
}
