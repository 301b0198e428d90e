import { existsSync, fstatSync, type Stats } from 'node:fs'
import { open, rm, stat, writeFile } from 'node:fs/promises'
import { dirname } from 'node:path'
import { inFile, type LargeBytes } from '../../streams/storage/disk/largeBytes.js'
import { randomHex } from '../../streams/storage/disk/randomHex.js'
import { syncDirectory } from '../../streams/storage/disk/sync.js'
import type { Command, CommandCall } from '../command.js'
import { behindLinks } from '../links.js'
import { type Details, done, type CliOutcome, refused, usage } from '../outcome.js'
import { print } from '../print.js'
import { messageOf } from './backupFile.js'
import { rename } from '../../streams/storage/disk/rename.js'

/** The time limit for all of a large group. */
export const backupMs = 3_600_000

/** A backup that is complete and checked, and what the command says about it. */
export interface Checked {
  readonly pieces: Iterable<Uint8Array>
  readonly details: Details
  readonly text: string
  /** False if the older file of that name must be kept. */
  readonly mayReplace?: (older: LargeBytes) => boolean
}

/** Gets a backup for the file `name`, and passes it to `use`. `folder` has room for temporary files. */
export type WithBackup = (
  call: CommandCall,
  name: string,
  use: (backup: Checked) => Promise<CliOutcome>,
  folder?: string,
) => Promise<CliOutcome>

/** The command that writes such a backup to a file, a pipe or a device. */
export const backupCommand =
  (withBackup: WithBackup): Command =>
  async (call) => {
    const [file = ''] = call.args
    const there = await stat(file).catch(() => null)
    return there === null || there.isFile() ? save(withBackup, call, file) : hand(withBackup, call, file, there)
  }

const saved = (file: string, backup: Checked, text = `${backup.text}\n`): CliOutcome => done({ file, ...backup.details }, text)

/** Writes into a pipe or a device. */
const hand = async (withBackup: WithBackup, call: CommandCall, file: string, there: Stats): Promise<CliOutcome> => {
  const stdout = fstatSync(1)
  const isStdout = there.dev === stdout.dev && there.ino === stdout.ino
  if (isStdout && call.json) return usage('Usage', `${file} has the answer of --json: leave that out, or name another file`)
  const write = async (backup: Checked): Promise<CliOutcome> => {
    if (isStdout) for (const piece of backup.pieces) await print(call.io.stdout, piece)
    else await writeFile(file, backup.pieces)
    return isStdout ? saved(file, backup, '') : saved(file, backup)
  }
  return withBackup(call, file, write).catch((error: unknown) =>
    refused('NotWritten', `${file} did not take all of the backup (${messageOf(error)}).`),
  )
}

/** An older file of that name stays until the new one is complete, checked and durable. */
const save = async (withBackup: WithBackup, call: CommandCall, name: string): Promise<CliOutcome> => {
  try {
    const file = await behindLinks(name)
    const part = `${file}.part`
    const handle = await open(part, 'w', 0o600)
    const write = async (backup: Checked): Promise<CliOutcome> => {
      await writeFile(handle, backup.pieces)
      await handle.sync()
      await handle.close()
      const kept = await setAside(file, backup)
      await rename(part, file)
      await syncDirectory(dirname(file))
      if (kept === null) return saved(name, backup)
      await print(call.io.stderr, `rxraft: ${name} held a backup of another history, or of a later moment. It is now ${kept}.\n`)
      return saved(name, { ...backup, details: { ...backup.details, kept } })
    }
    return await withBackup(call, name, write, dirname(file)).finally(() => handle.close().then(() => rm(part, { force: true })))
  } catch (error) {
    return refused(
      'NotWritten',
      `There is no new backup (${messageOf(error)}). Any older ${name} is as it was. Check that its directory exists, and has room.`,
    )
  }
}

/**
 * Renames a file that the backup must not replace, and returns its new name. A cluster that has lost its disks may
 * begin again without data, and its schedule would destroy the only copy.
 */
const setAside = async (file: string, { mayReplace }: Checked): Promise<string | null> => {
  if (mayReplace === undefined || !existsSync(file)) return null
  const handle = await open(file)
  try {
    if (mayReplace(inFile(handle.fd))) return null
  } finally {
    await handle.close()
  }
  const kept = `${file}.kept-${randomHex(8)}`
  await rename(file, kept)
  return kept
}
