import { playFile } from './check.js'
import type { MarbleStreams } from './streams.js'
import { plainText } from '../../base/text/plain.js'

/**
 * Plays rows of marbles in a test, at once and in virtual time. If a row differs from what happened, it throws an
 * `Error` that shows both, with a mark at the first difference. Without `streams`, the rows describe a cluster of real
 * servers; marbles/vocabulary.md has their names. With `streams`, they are the rows of your own streams.
 *
 * @example
 * marbles(`
 *   cluster     3
 *   n1 timeout  5ms
 *   n1 client   ---------x
 *   time        0....5....10..
 *   n1 role     f----c-L------
 *   n1 answer   -----------x--
 * `)
 * marbles(`
 *   numbers     --a--b--|
 *   doubled     --b--c--|
 * `, { values: { a: 1, b: 2, c: 4 }, run: ({ hot }) => ({ doubled: hot<number>('numbers').pipe(map((n) => n * 2)) }) })
 */
export const marbles = (text: string, streams?: MarbleStreams): void => {
  const rows = plainText(text)
    .split('\n')
    .map((row) => `    ${row.trim()}`.trimEnd())
  const scenario = ['# These rows', ...(streams === undefined ? [] : ['    operator  yours']), ...rows].join('\n')
  const [played] = playFile(scenario, streams === undefined ? {} : { yours: streams }).played
  const { difference, isBroken } = played!
  if (difference !== null) throw new Error(difference.replace(/^.*\n/, isBroken ? 'The marbles cannot be run:\n' : 'The marbles differ:\n'))
}
