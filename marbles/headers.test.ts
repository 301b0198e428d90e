import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { expect, it } from '@jest/globals'

const at = (path: string): URL => new URL(`../${path}`, import.meta.url)
const read = (path: string): string => readFileSync(at(path), 'utf8')

/** The rows of marbles in the comments of a source. */
const rowsIn = (source: string): ReadonlyArray<string> =>
  [...source.matchAll(/^ \* {3}(?:\w[\w$ ]*?)? {2,}([-\p{L}\d()^!|#]*--[-\p{L}\d()^!|#]*)(?: {2,}.*)?$/gmu)].map(([, row]) => row!)

const drawn = ['streams/loop', 'streams/sinks', 'streams/network', 'streams/storage']
  .flatMap((room) => readdirSync(at(room)).map((file) => ({ path: `${room}/${file}`, file })))
  .filter(({ file }) => file.endsWith('.ts'))
  .map(({ path, file }) => ({ operator: file.replace('.ts', ''), rows: rowsIn(read(path)) }))
  .filter(({ rows }) => rows.length > 0)

it.each(drawn)('the diagram in the header of $operator is also a test', ({ operator, rows }) => {
  const tests = [`${operator}.test.ts`, `${operator}.marbles`, `${operator}s.marbles`].filter((name) => existsSync(at(`marbles/${name}`)))
  const tested = tests.map((name) => read(`marbles/${name}`)).join('\n')
  expect(rows.filter((row) => !tested.includes(row))).toEqual([])
})

it('every operator has its diagram', () => {
  expect(drawn.map(({ operator }) => operator)).toEqual([
    'ofTag',
    'router',
    'run',
    'applied',
    'electionTimer',
    'flush',
    'heartbeat',
    'lastRuns',
    'machineInput',
    'membership',
    'proposals',
    'reads',
    'snapshotPolicy',
    'snapshotWait',
    'transfer',
    'inbound',
    'outbound',
    'groupCommit',
    'snapshotStore',
  ])
})
