import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { either, function as F } from 'fp-ts'
import { type Played, playFile } from '../streams/testing/scenario/check.js'
import { textIn } from '../streams/base/text/file.js'
import { operators } from './operators/index.js'

/** A file of scenarios, played. */
export interface PlayedFile {
  /** `elections` for `marbles/elections.marbles`. */
  readonly name: string
  readonly played: ReadonlyArray<Played>
}

/** Plays the files in a folder whose names are chosen. With `GOLDEN=write` it writes down what happened. */
export const playFiles = (folder: string, isChosen: (name: string) => boolean = () => true): ReadonlyArray<PlayedFile> =>
  readdirSync(folder)
    .filter((file) => file.endsWith('.marbles'))
    .map((file) => file.replace('.marbles', ''))
    .filter(isChosen)
    .map((name) => {
      const path = join(folder, `${name}.marbles`)
      const before = F.pipe(
        textIn(path, readFileSync(path)),
        either.getOrElse((why): string => {
          throw new Error(why)
        }),
      )
      const { played, text } = playFile(before, operators)
      if (played.length === 0) throw new Error(`${path} has no scenario: each begins with a line such as \`# Title (§5.2)\`.`)
      if (process.env['GOLDEN'] !== 'write') return { name, played }
      if (text !== before) writeFileSync(path, text)
      return { name, played: playFile(text, operators).played }
    })
