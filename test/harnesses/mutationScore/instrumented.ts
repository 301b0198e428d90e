import { Instrumenter, type Position } from './instrumenter.js'
import { cpSync, mkdtempSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Source } from '../../project/tidy/source.js'

/** A small change of the source, such as `<` in place of `<=`. */
export interface Mutant {
  readonly id: string
  readonly source: Source
  readonly line: number
  readonly original: string
  readonly replacement: string
}

/** A copy of the repository whose source holds every mutant. Each sleeps until a variable of the process names it. */
export interface Instrumented {
  readonly directory: string
  readonly mutants: ReadonlyArray<Mutant>
}

const copied = ['src', 'streams', 'cli', 'web', 'bench', 'test', 'marbles', 'docs', 'examples', 'tools', 'package.json', 'jest.config.mjs']
const silent = () => undefined
const isOff = () => false
const logger = {
  isTraceEnabled: isOff,
  isDebugEnabled: isOff,
  isInfoEnabled: isOff,
  isWarnEnabled: isOff,
  isErrorEnabled: isOff,
  isFatalEnabled: isOff,
  trace: silent,
  debug: silent,
  info: silent,
  warn: silent,
  error: silent,
  fatal: silent,
}

/** Copies the repository at `root`, and puts the mutants of these files into the copy. Other texts are no mistakes. */
export const instrument = async (root: string, sources: ReadonlyArray<Source>): Promise<Instrumented> => {
  const directory = mkdtempSync(join(tmpdir(), 'rxraft-mutants-'))
  for (const name of copied) cpSync(join(root, name), join(directory, name), { recursive: true })
  symlinkSync(join(root, 'node_modules'), join(directory, 'node_modules'))
  const files = sources.map(({ path, text }) => ({ name: path, content: text, mutate: true }))
  const options = { plugins: null, excludedMutations: ['StringLiteral'], ignorers: [] }
  const result = await new Instrumenter(logger).instrument(files, options)
  for (const { name, content } of result.files) writeFileSync(join(directory, name), content)
  const mutants = result.mutants
    .filter(({ status }) => status !== 'Ignored')
    .map(({ id, fileName, location: { start, end }, replacement }) => {
      const source = sources.find(({ path }) => path === fileName)!
      return { id, source, line: start.line + 1, original: textBetween(source, start, end), replacement }
    })
  return { directory, mutants }
}

const textBetween = ({ text, tree }: Source, start: Position, end: Position): string =>
  text.slice(tree.getPositionOfLineAndCharacter(start.line, start.column), tree.getPositionOfLineAndCharacter(end.line, end.column))
