import { isUtf8 } from 'node:buffer'
import { readFileSync } from 'node:fs'
import { type CliOutcome, usage } from './outcome.js'

/** Linux shows the bytes that a process was given. Elsewhere it is false. */
const isUtf8In = (file: string): boolean => {
  try {
    return isUtf8(readFileSync(file))
  } catch {
    return false
  }
}

type Texts = ReadonlyArray<readonly [source: string, text: string]>

/** Node writes U+FFFD for bytes that are not UTF-8. A text may also have that character itself. */
const misread = (texts: Texts, file: string): string | undefined => {
  const [source] = texts.find(([, text]) => text.includes('\uFFFD')) ?? []
  return source !== undefined && isUtf8In(file) ? undefined : source
}

/**
 * Refuses arguments and settings that are not UTF-8, because two keys would become one. Null if all are as they were
 * given.
 */
export const notUtf8 = (argv: ReadonlyArray<string>, env: NodeJS.ProcessEnv): CliOutcome | null => {
  const args: Texts = argv.map((text, i) => [`argument ${i + 1}`, text])
  const settings: Texts = Object.entries(env).flatMap(([name, text = '']) => (name.startsWith('RXRAFT_') ? [[name, text]] : []))
  const source = misread(args, '/proc/self/cmdline') ?? misread(settings, '/proc/self/environ')
  return source === undefined
    ? null
    : usage('NotUtf8', `${source} is not UTF-8: convert it. A value of any bytes can come from stdin: rxraft put KEY - <FILE`)
}
