import { expect, it } from '@jest/globals'
import { readFileSync } from 'node:fs'
import { firstDiagram, playDiagram } from '../../web/playground/diagram.js'

const ofReadme = /import { marbles }[^]*?`\)/.exec(readFileSync('README.md', 'utf8'))![0]

it.each([
  ['its first diagram', firstDiagram],
  ['the test of the README', ofReadme],
  ['that test with CRLF, in its fence', `\`\`\`js\n${ofReadme}\n\`\`\``.replaceAll('\n', '\r\n')],
  ['rows with a comment', `${firstDiagram}\n// the end`],
])('the editor draws %s', (_, text) => {
  expect(playDiagram(text)).toMatchObject([{ _tag: 'Drawn', difference: null }])
})

it.each([
  ['n2 timeout  9ms', 'n2 timeout  9', 3, 'write it as'],
  ['n2 timeout  9ms', 'n2 timeout  2ms', 3, 'must be within'],
  ['cluster     3', 'cluster     3\n===', 2, 'no row ==='],
  ['n3 timeout', 'n7 timeout', 4, 'no server n7'],
  ['n2 role', 'n2 rol', 8, 'no row n2 rol'],
  ['cluster     3', 'cluster     many', 1, ''],
  ['cluster     3', 'cluster     99999', 1, ''],
  ['0....5....10...15..', '99999999ms', 6, 'at most'],
  ['f----c-L-----------', 'f 99999999ms L', 7, 'at most'],
])('with %s changed to %s, it blames the line %i', (right, wrong, line, sentence) => {
  expect(playDiagram(firstDiagram.replace(right, wrong))).toMatchObject([
    { _tag: 'Mistake', row: { line }, why: expect.stringContaining(sentence) },
  ])
})
