/** Below U+0300 each character takes one cell, and so do arrows, boxes and bars. */
const narrow = /^[ -\u02ff\u2010-\u2027\u2190-\u21ff\u2500-\u25fc]*$/
/** Emoji, and the blocks that Unicode's annex 11 calls wide. */
const wide =
  /^[\p{Emoji_Presentation}\u1100-\u115f\u2e80-\u303e\u3041-\ua4cf\uac00-\ud7a3\uf900-\ufaff\ufe30-\ufe6f\uff01-\uff60\uffe0-\uffe6\u{20000}-\u{3fffd}]|\ufe0f/u
const invisible = /^[\p{Mark}\p{Default_Ignorable_Code_Point}]+$/u

let segmenter: Intl.Segmenter | undefined
const graphemesOf = (text: string): ReadonlyArray<string> =>
  Array.from((segmenter ??= new Intl.Segmenter()).segment(text), ({ segment }) => segment)
const cellsOfGrapheme = (grapheme: string): number => (invisible.test(grapheme) ? 0 : wide.test(grapheme) ? 2 : 1)

/** The cells that a text takes in a terminal. */
export const cellsOf = (text: string): number =>
  narrow.test(text) ? text.length : graphemesOf(text).reduce((cells, grapheme) => cells + cellsOfGrapheme(grapheme), 0)

/** The beginning of a text that fits into so many cells. */
export const cutTo = (text: string, cells: number): string => {
  let left = cells
  return narrow.test(text)
    ? text.slice(0, cells)
    : graphemesOf(text)
        .filter((grapheme) => (left -= cellsOfGrapheme(grapheme)) >= 0)
        .join('')
}
