import { describe, expect, it } from '@jest/globals'
import { playFile } from '../../../streams/testing/scenario/check.js'

/** A scenario of three servers, with these rows. n1 leads from 7 ms on. */
const scenario = (...rows: ReadonlyArray<string>): string =>
  ['# A title (§5.2)', '', 'A story.', '', '    cluster     3', '    n1 timeout  5ms', ...rows.map((row) => `    ${row}`), ''].join('\n')

const differenceOf = (...rows: ReadonlyArray<string>): string | null => playFile(scenario(...rows)).played[0]!.difference
const writtenOf = (...rows: ReadonlyArray<string>): ReadonlyArray<string> =>
  playFile(scenario(...rows))
    .text.split('\n')
    .slice(6, -1)
    .map((line) => line.trim())

describe('a scenario in marbles', () => {
  it('that is as written has no difference', () => {
    expect(differenceOf('time        0....5....', 'n1 role     f----c-L--')).toBeNull()
  })

  it('shows both rows, with a mark at the first difference', () => {
    expect(differenceOf('time        0....5....', 'n1 role     f----cL---')).toBe(
      ['A title (line 1)', '  n1 role', '    expected  f----cL---', '    actual    f----c-L--', '                    ▲ 6 ms'].join('\n'),
    )
  })

  it('notices a sign after the end of the ruler', () => {
    expect(differenceOf('time        0....5....', 'n1 role     f----c-L--------f')).toContain('▲ 16 ms')
  })

  it('is filled in from a length and names', () => {
    expect(writtenOf('time        12ms', 'n1 role', 'n1 timer')).toEqual([
      'time        0....5....10',
      'n1 role     f----c-L----',
      'n1 timer    a----t------',
    ])
  })

  it('is written again as it is', () => {
    const text = playFile(scenario('time  ..... 500ms .....', 'n2 → n1', 'n1 log after')).text
    expect(playFile(text)).toMatchObject({ text, played: [{ difference: null }] })
  })

  it('keeps its columns when something happens within a longer time', () => {
    expect(writtenOf('time        ... 10ms ...', 'n1 role', 'n3 role')).toEqual([
      'time        0.. 10ms ...',
      'n1 role     f-- 2ms c 1ms L 5ms ---',
      'n3 role     f-- 10ms ---',
    ])
  })

  it('has Greek letters for several signs at one instant', () => {
    const rows = ['n1 client   ---------x-y-z', 'n1 n2 | n3  --------^------!', 'time        22ms', 'n3 apply', 'where       β = xyz']
    expect(writtenOf(...rows).slice(-2)).toEqual(['n3 apply    -------------------β--', 'where       β = xyz'])
  })

  it('has timers that run out when they are asked to', () => {
    const rows = ['n1 runs  ----------^', 'n2 times out  ----t', 'time  12ms', 'n2 role', 'n2 timer']
    expect(writtenOf(...rows).slice(-2)).toEqual(['n2 role       f---c-L-----', 'n2 timer      a---t-------'])
    expect(differenceOf('n1 runs  -', 'n2 times out  -', 'time  22ms')).toContain('n2 times out: it also does at 20 ms')
  })

  it('keeps its comments when it is written', () => {
    expect(writtenOf('# elected', 'time  9ms', 'n2 leader  // late')).toEqual([
      '# elected',
      'time        0....5...',
      'n2 leader   0-------1  // late',
    ])
  })

  it('keeps a link cut until the last of its cuts ends', () => {
    expect(differenceOf('n1 | n3  ^-!', 'n1 n2 | n3  ^', 'n3 leader  0-------------')).toBeNull()
  })

  it('has disks that are slow for a time', () => {
    const rows = ['n2 slow 3ms  ^-------!', 'n2 fsync  1ms', 'time  14ms', 'n2 disk']
    expect(writtenOf(...rows).slice(-2)).toEqual(['n2 disk      ------w--αd---', 'where        α = dw'])
  })

  it('has disks that are lost: the others take the new one for another server', () => {
    const rows = ['disks  named', 'n3 wiped  ------------o', 'time  30ms', 'n2 log after', 'n3 log after']
    expect(writtenOf(...rows).slice(-2)).toEqual(['n2 log after  1', 'n3 log after'])
  })

  it.each([
    ['disks        new', 'disks new: write named or known, or leave the row out'],
    ['n1 times out  -----t', 'n1 timeout, n1 times out: both say when it stands, so leave one out'],
    ['n2 times out  --t', 'n2 times out: its timer cannot run out at 2 ms'],
    ['n1 rule', 'there is no row n1 rule: a server has role, term'],
    ['n2 timeout 9ms', 'put two spaces after n2 timeout in the row n2 timeout 9ms'],
    ['n1 runs     ^--^', '^ at 3 ms: a time begins with ^ and ends with !'],
    ['n2 timeout  30ms', 'n2 timeout 30ms: it must be within electionTimeoutMs=4…20'],
    ['n2 timeout  5', '5: write it as 5ms'],
  ])('says what is wrong with the row %s', (row, why) => {
    expect(differenceOf('time        9ms', row)).toContain(`A title (line 1)\n  ${why}`)
  })
})

describe('a file of scenarios passes over no row', () => {
  const wrong = scenario('time        0....5....', 'n1 role     f----cL---')
  const right = scenario('time        0....5....', 'n1 role     f----c-L--')

  it.each([
    ['without a heading', wrong.replace(/^.*/, '')],
    ['after a heading without a space', wrong.replace('# ', '#')],
    ['after a no-break space in the heading', wrong.replace('# ', '#\u00A0')],
    ['after a tab in the heading', wrong.replace('# ', '#\t')],
    ['with no-break spaces only', wrong.replaceAll(' ', '\u00A0')],
    ['with a space without width', wrong.replace('    n1 role', '\u200B    n1 role')],
    ['indented by two spaces', wrong.replace('    n1 role', '  n1 role')],
    ['not indented', wrong.replace('    n1 role', 'n1 role')],
  ])('%s', (_, text) => {
    expect(playFile(text + right).played.map(({ difference }) => difference)).toEqual([expect.stringContaining('▲ 6 ms'), null])
  })

  it('and a text before the first heading is not a scenario', () => {
    expect(playFile(`Two words.  And more.\n\n${right}`).played).toMatchObject([{ difference: null }])
  })
})
