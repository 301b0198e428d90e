import { expect, it } from '@jest/globals'
import { readFileSync } from 'node:fs'
import { scenariosIn } from '../../streams/testing/scenario/file.js'
import { firstDiagram, playDiagram } from '../../web/playground/diagram.js'

const ofReadme = /import { marbles }[^]*?`\)/.exec(readFileSync('README.md', 'utf8'))![0]

it.each([
  ['its first diagram', firstDiagram],
  ['the test of the README', ofReadme],
  ['that test with CRLF, in its fence', `\`\`\`js\n${ofReadme}\n\`\`\``.replaceAll('\n', '\r\n')],
  ['rows with a comment', `${firstDiagram}\n// the end`],
  ['rows below a comment', `# as marbles(text) reads it\n${firstDiagram}`],
  ['a test with a last comma', ofReadme.replace('`)', '`,\n)')],
])('the editor draws %s', (_, text) => {
  expect(playDiagram(text)).toMatchObject([{ svg: expect.any(String), difference: null, mistakes: [] }])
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
    { svg: null, mistakes: [{ line, why: expect.stringContaining(sentence) }] },
  ])
})

it.each([
  ['n3 runs  ^--x', 'begins with ^'],
  ['n1 | n2  --!', 'begins with ^'],
  ['n1 slow 4ms  x', 'begins with ^'],
  ['n1 fsync  4', 'write it as'],
  ['n1 log before  1x', 'not a number'],
  ['n1 timeout  6ms', 'twice'],
  ['n1 client', 'two spaces'],
  ['n1 log after  7', 'is 1 in the run'],
  ['n3 role  f--L', 'has L at 3 ms, but the run has -'],
  ['messages  fast', 'write it as'],
  ['column  wide', 'write it as'],
  ['disks  old', 'named or known'],
  ['snapshot every  x', 'not a number'],
  ['beats  --a', 'no row beats'],
  ['operator  groupCommit', 'cannot run'],
])('the editor blames the added row %s', (row, sentence) => {
  expect(playDiagram(`${firstDiagram}\n${row}`)).toMatchObject([{ mistakes: [{ line: 12, why: expect.stringContaining(sentence) }] }])
})

it.each([
  ['`)', ')', 15, 'after the last row'],
  ['(`', '(', 3, 'before the first row'],
  ['`)', '`, { never })', 15, 'cannot run'],
  ['5ms', '${timeoutMs}ms', 5, 'cannot run'],
  ['(`', '(prefix + `', 3, 'cannot run'],
  ['cluster', 'clustr', 4, 'no servers'],
])('in two pasted tests with %s changed to %s, it blames the line %i of the first', (right, wrong, line, sentence) => {
  expect(playDiagram(`${ofReadme.replace(right, () => wrong)}\n${ofReadme}`)).toMatchObject([
    { svg: null, mistakes: [{ line, why: expect.stringContaining(sentence) }] },
    { mistakes: [] },
  ])
})

it('reads a file of scenarios with its titles', () => {
  const text = readFileSync('marbles/crashes.marbles', 'utf8')
  expect(playDiagram(text)).toMatchObject(scenariosIn(text).map(({ title }) => ({ title, mistakes: [] })))
})

// The editor gets its text again after a reload, so an exception would break its tab for good.
it.each(['', '`', 'marbles(', 'cluster  0\ntime  5ms', 'cluster  1\ntime  1ms', 'cluster  3\nn1 role  f', '# Title\n    cluster  3'])(
  'answers the text %j without an exception',
  (text) => expect(playDiagram(text)).toMatchObject([{ mistakes: expect.any(Array) }]),
)
