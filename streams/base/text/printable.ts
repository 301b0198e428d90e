/*
 * Keys, names and messages may have any character, and a terminal would obey some: control characters, and those that
 * reverse the text after them. They become escapes. Those that JSON leaves as they are get the escapes of JSON, so a
 * line of JSON keeps its meaning.
 */

export const obeyed = /[\p{Cc}\u202a-\u202e\u2066-\u2069]/gu
const named: Readonly<Record<string, string>> = { '\n': '\\n', '\r': '\\r', '\t': '\\t' }

const escaped = (character: string): string => {
  const code = character.charCodeAt(0)
  return named[character] ?? (code < 0x20 ? `\\x${code.toString(16).padStart(2, '0')}` : `\\u${code.toString(16).padStart(4, '0')}`)
}

/** A text for one field of one line. */
export const printable = (text: string): string => text.replace(obeyed, escaped)

/** The same for whole lines: line feeds and tabs stay. */
export const printableLines = (text: string): string => text.replace(obeyed, (one) => (one === '\n' || one === '\t' ? one : escaped(one)))
