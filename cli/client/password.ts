import { either } from 'fp-ts'
import { textIn } from '../../streams/base/text/file.js'
import type { CommandCall } from '../command.js'
import { interrupted, type CliOutcome, usage } from '../outcome.js'
import { valueOf } from './values.js'

type Io = CommandCall['io']
type Asked = Promise<either.Either<CliOutcome, string>>

/** More than anyone types. Later characters are dropped. */
const maxLength = 1_024

/** What is typed up to the end of the line. It does not appear on the screen. Null: Ctrl-C or Ctrl-D. */
const typed = ({ stdin, stderr }: Io, prompt: string): Promise<string | null> =>
  new Promise((resolve) => {
    const decoder = new TextDecoder()
    let text = ''
    const end = (result: string | null): void => {
      stdin.off('data', press).setRawMode(false)
      stdin.pause()
      stderr.write('\n')
      resolve(result)
    }
    const press = (bytes: Buffer): void => {
      for (const character of decoder.decode(bytes, { stream: true })) {
        if (character === '\r' || character === '\n') return end(text)
        if (character === '\u0003' || character === '\u0004') return end(null)
        if (character === '\u007f' || character === '\b') text = text.replace(/.$/su, '')
        else if (text.length < maxLength) text += character
      }
    }
    stderr.write(prompt)
    stdin.setRawMode(true)
    stdin.on('data', press).resume()
  })

/** The password of a user, from the terminal. */
export const passwordTyped = async (io: Io, name: string): Asked => {
  const password = await typed(io, `Password of ${name}: `)
  return password === null ? either.left(interrupted) : either.right(password)
}

/** A new password: typed twice in a terminal, otherwise the first line of stdin. */
export const newPassword = async (io: Io, name: string): Asked => {
  if (!io.stdin.isTTY) return either.flatMap(await valueOf('-', io), (bytes) => passwordIn('stdin', textIn('stdin', bytes)))
  const password = await typed(io, `New password of ${name}: `)
  const again = password === null ? null : await typed(io, 'The same again: ')
  if (password === null || again === null) return either.left(interrupted)
  return password === again
    ? filled('what was typed', password)
    : either.left(usage('Usage', 'the two passwords differ, and nothing was done'))
}

/** The password in the first line of a text, which was read from `source`. */
export const passwordIn = (source: string, text: either.Either<string, string>): either.Either<CliOutcome, string> =>
  either.isLeft(text) ? either.left(usage('Usage', text.left)) : filled(`the first line of ${source}`, text.right.split('\n')[0]!)

const filled = (source: string, password: string): either.Either<CliOutcome, string> =>
  password === '' ? either.left(usage('Usage', `${source} is empty: a password has at least one character`)) : either.right(password)
