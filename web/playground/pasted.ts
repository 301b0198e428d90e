import type { Mistake } from '../../streams/testing/scenario/mistake.js'

export const needsCode = 'this test needs code that this page cannot run. Run it in your test runner, or leave only the rows of a cluster'

/** The start of a call such as `marbles(` or `drawMarbles(`, outside of a comment and of a sentence's backticks. */
const callStart = /^[^#/`\n]*?\b(?:\w+M|m)arbles\w*\((?!\))/gm

/**
 * The diagram of each call of `marbles` in a text, or the reason why the page cannot play it. A text without a call is
 * one diagram. Empty lines stand for the code before a diagram, so its rows keep their lines.
 */
export const diagramsIn = (pasted: string): ReadonlyArray<string | Mistake> => {
  const text = pasted.replace(/^ *```.*/gm, '')
  const calls = [...text.matchAll(callStart)]
  if (calls.length === 0) return [text]
  return calls.map((call, i) => diagramAt(text.slice(0, calls[i + 1]?.index), call.index + call[0].length))
}

const diagramAt = (text: string, from: number): string | Mistake => {
  const mistakeAt = (offset: number, why: string): Mistake => ({ line: text.slice(0, from + offset).split('\n').length, why })
  const rest = text.slice(from)
  const [whole, gap = '', rows = '', closing] = /^(\s*)`([^`]*)(`(?=\s*(?:[,)]|$)))?/.exec(rest) ?? []
  if (whole === undefined) return mistakeAt(0, /^ *(\n|cluster\s)/.test(rest) ? 'a backtick must stand before the first row' : needsCode)
  if (closing === undefined) return mistakeAt(whole.search(/(?<=\n *)[,)]|\s*$/), 'a backtick must stand after the last row')
  if (rows.includes('${')) return mistakeAt(whole.indexOf('${'), needsCode)
  if (/^\s*,\s*[^\s)]/.test(rest.slice(whole.length))) return mistakeAt(whole.length, needsCode)
  return (text.slice(0, from) + gap).replace(/[^\n]+/g, '') + rows
}
