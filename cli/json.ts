import { either } from 'fp-ts'
import { type ParseErrorCode, printParseErrorCode, visit } from 'jsonc-parser'

/** The first mistake in a text that is not JSON, with its line. It quotes nothing, since the text may have secrets. */
const mistakeIn = (text: string): string => {
  if (text.trim() === '') return 'it is empty'
  const found: string[] = []
  const onError = (code: ParseErrorCode, offset: number): void => {
    const before = text.slice(0, offset).trimEnd()
    const isComma = before.endsWith(',') && /^[,\]}]/.test(text.slice(offset))
    const line = (isComma ? before : text.slice(0, offset)).split('\n').length
    const words = printParseErrorCode(code).replace(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`)
    found.push(`line ${line}: ${isComma ? 'a comma too many' : words.trim()}`)
  }
  visit(text, { onError }, { disallowComments: true })
  return found[0] ?? 'it has a mistake'
}

/** The value of a text in JSON. Left: its first mistake, as a sentence. */
export const jsonIn = (name: string, text: string): either.Either<string, unknown> =>
  either.tryCatch(
    () => JSON.parse(text) as unknown,
    () => `${name} is not JSON (${mistakeIn(text)}).`,
  )
