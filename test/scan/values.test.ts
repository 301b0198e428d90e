import { expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { json, scanMachine, utf8 } from 'rxraft'
import { scanCluster } from './cluster.js'

it('json() gives back every key, with any spacing', async () => {
  const key = fc.constantFrom('a', '\\', '\n', '"', '$', '$#', '$#97', '"$#', '$#\\', '__proto__', '7')
  await fc.assert(
    fc.property(fc.anything({ key, values: [key], maxDepth: 3 }), fc.constantFrom(':', ' : '), (value, colon) => {
      const text = JSON.stringify(value)
      expect(JSON.stringify(json().decode(utf8.encode(text.replaceAll(':', colon))))).toBe(text)
    }),
  )
})

it('a state is frozen also below a frozen object', () => {
  const { state } = scanMachine((_: { items: string[] }) => Object.freeze({ items: ['tea'] }), { items: [] }).reduce({ items: [] }, null)
  expect(Object.isFrozen(state.items)).toBe(true)
})

type Rows = Record<string, number>
const rowsOf = (n: number): Rows => Object.fromEntries(Array.from({ length: 2_000 }, (_, i) => [`row${i}`, n]))

it.each([
  ['a key in front', (rows: Rows, n: number) => ({ [`new${n}`]: n, ...rows }), 1],
  ['a key at the end', (rows: Rows, n: number) => ({ ...rows, [`new${n}`]: n }), 0],
  ['a change of all rows', (_: Rows, n: number) => rowsOf(n), 0],
])('a leader warns only of a change that is far larger than it need be: %s', (_, reducer, count) => {
  const { deploy, send, warnings } = scanCluster()
  deploy({ stateMachine: scanMachine(reducer, rowsOf(0)) })
  send(0, [1, 2, 3])
  expect(warnings).toEqual(Array(count).fill(expect.stringContaining('A small change has taken')))
})

it('that warning counts bytes, also where a character takes three', () => {
  const { deploy, send, warnings } = scanCluster()
  // The change has about 8,000 characters, which alone would be too few for a warning.
  deploy({
    stateMachine: scanMachine((texts: Record<string, string>, key: string) => ({ [key]: '', ...texts }), { text: '語'.repeat(8_000) }),
  })
  expect(send(0, ['a', 'b'])).toMatchObject([{ _tag: 'Applied' }, { _tag: 'Applied' }])
  expect(warnings).toEqual([expect.stringMatching(/A small change has taken 24\d{3} bytes/)])
})
