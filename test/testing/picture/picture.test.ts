import { describe, expect, it } from '@jest/globals'
import { pictureOf } from '../../../streams/testing/picture/played.js'
import { playFile } from '../../../streams/testing/scenario/check.js'

const drawn = (...rows: ReadonlyArray<string>): string => {
  const text = [
    '# n1 & n2 <agree> (§5.2)',
    '',
    'A story',
    'in two lines.',
    '',
    '    cluster     3',
    ...rows.map((row) => `    ${row}`),
  ].join('\n')
  return pictureOf(playFile(text).played[0]!)
}
const leads = ['n1 timeout  5ms', 'time        20ms']

describe('the picture of a scenario', () => {
  it('has its title and its description for screen readers', () => {
    const picture = drawn(...leads)
    expect(picture).toContain('role="img" aria-labelledby="title description"')
    expect(picture).toContain('<title id="title">n1 &#38; n2 &#60;agree&#62;</title>')
    expect(picture).toContain('<desc id="description">A story in two lines.</desc>')
  })

  it('shows the roles with their terms as text', () => {
    expect(drawn(...leads).match(/(?<=>)(?:follower|candidate|leader)[^<]*/g)).toEqual([
      ...['follower, term 0', 'candidate 1', 'leader, term 1'],
      ...['follower, term 0', 'follower, term 1', 'follower, term 0', 'follower, term 1'],
    ])
  })

  it('draws what is lost as dashes, and says so', () => {
    const lost = /<path class="beat lost" d="M[\d.]+ [\d.]+L/
    expect(drawn(...leads)).not.toMatch(lost)
    const cut = drawn('n1 | n2 n3  ----------^', ...leads)
    expect(cut).toMatch(lost)
    expect(cut).toContain('>lost</text>')
  })

  it('draws a write of the disk, and a broken one if the server crashes', () => {
    const picture = drawn('n2 fsync    3ms', 'n2 runs     ^-------------!', 'n1 client   ------------x', ...leads)
    expect(picture).toContain('<rect class="disk" ')
    expect(picture).toContain('<rect class="disk broken"')
    expect(picture).toContain('>crashed</text>')
  })
})
