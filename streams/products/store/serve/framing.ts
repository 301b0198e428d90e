/**
 * Long messages are split into parts of about this length. A browser reports only whole messages, so the page would
 * mistake a slow download for a dead server.
 */
export const partLength = 1 << 14

/** A header with the number of parts, and then the texts in that many short parts. Each is made when it is needed. */
export function* inParts(header: object, texts: ReadonlyArray<string>): Generator<string, void> {
  yield JSON.stringify({ ...header, parts: texts.reduce((count, text) => count + countOf(text), 0) })
  for (const text of texts) for (let i = 0; i < countOf(text); i++) yield text.slice(startOf(text, i), startOf(text, i + 1))
}

const countOf = (text: string): number => Math.ceil(text.length / partLength)

/** UTF-8 cannot hold half of a surrogate pair, so a pair stays in one part. */
const startOf = (text: string, part: number): number =>
  part * partLength + ((text.codePointAt(part * partLength - 1) ?? 0) > 0xffff ? 1 : 0)
