import { either } from 'fp-ts'
import { existsSync } from 'node:fs'
import { dirname, isAbsolute, join } from 'node:path'
import { readText } from '../../streams/base/text/file.js'
import { configOf, type Sources } from './config.js'
import type { Settings } from './settings.js'

export const defaultFile = 'rxraft.config.json'

export interface Wanted extends Omit<Sources, 'file'> {
  /** The file to read; it must exist. Default: `rxraft.config.json`, if there is one. */
  readonly file: string | undefined
}

/** The settings in force. Left: every mistake in them as a sentence with its source. */
export const settingsFor = async ({ file, env, flags }: Wanted): Promise<either.Either<ReadonlyArray<string>, Settings>> => {
  const wanted = file ?? (env['RXRAFT_CONFIG'] || undefined)
  const name = wanted ?? defaultFile
  if (wanted === undefined && !existsSync(name)) return configOf({ file: null, env, flags })
  const text = await readText(name)
  return either.isLeft(text) ? either.left([text.left]) : configOf({ file: { name, text: text.right, pathOf: pathFrom(name) }, env, flags })
}

/** Relative paths count from the file that names them. */
const pathFrom =
  (name: string) =>
  (path: string): string =>
    isAbsolute(path) ? path : join(dirname(name), path)
