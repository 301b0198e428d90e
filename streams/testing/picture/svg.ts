/* Parts of pictures as SVG. Text stays text, and the reader's light or dark mode decides about colours. */

/** Tenths of a pixel: finer than the eye, and the same digits on every platform. */
export const rounded = (pixels: number): number => Math.round(pixels * 10) / 10

/** Words as text in SVG. */
export const escaped = (words: string): string => words.replace(/[&<>"]/g, (character) => `&#${character.charCodeAt(0)};`)

export type Anchor = 'start' | 'middle' | 'end'

/** Text at a position. */
export const text = (x: number, y: number, anchor: Anchor, words: string, name?: string): string =>
  `<text${name === undefined ? '' : ` class="${name}"`} x="${x}" y="${y}" text-anchor="${anchor}">${escaped(words)}</text>`

/** The font of every text, and its colour in light mode. */
export const textStyle = `text { font: 13px system-ui, -apple-system, 'Segoe UI', 'DejaVu Sans', sans-serif; fill: #24292f }`
