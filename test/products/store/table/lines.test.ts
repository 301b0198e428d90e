import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { atOnce } from '../../../../src/timeSlices.js'
import { difference } from '../../../../src/values/rows/difference.js'
import { buildTree, type Lines, linesIn, noLines, rankOf } from '../../../../src/values/rows/lines.js'
import { headOfKey, headOfValue, keyOfHead } from '../../../../src/values/rows/order.js'
import { sortLines } from '../../../../src/values/rows/sorting.js'
import { seeded } from '../../../../streams/testing/random.js'
import { lineAt, withLine } from '../../../../src/values/rows/deferred.js'

/** Every code unit, and often those that a head must escape. */
const unit = fc.oneof(fc.constantFrom(0, 9, 10, 0x1f, 0x20, 0x61, 0xd7fe, 0xd7ff, 0xd800, 0xdfff, 0xe000, 0xffff), fc.nat(0xffff))
const anyText = fc.array(unit, { maxLength: 4 }).map((units) => String.fromCharCode(...units))
const sign = <T>(a: T, b: T): number => (a < b ? -1 : a > b ? 1 : 0)

describe('a head', () => {
  it('gives its key back, also through UTF-8, and compares as the key does', async () => {
    await fc.assert(
      fc.property(anyText, anyText, (a, b) => {
        expect(keyOfHead(Buffer.from(headOfKey(a)).toString())).toBe(a)
        expect(sign(headOfKey(a), headOfKey(b))).toBe(sign(a, b))
      }),
      { numRuns: 2_000 },
    )
  })

  it('compares as its number does', async () => {
    const number = fc.oneof(fc.double({ noNaN: true }), fc.integer({ min: -3, max: 3 }))
    await fc.assert(
      fc.property(number, number, (a, b) => sign(headOfValue(a), headOfValue(b)) === sign(a, b)),
      { numRuns: 2_000 },
    )
  })

  it('puts booleans before numbers, and numbers before texts', () => {
    const heads = [false, true, -Infinity, -1, 0, 1e300, '', '0'].map(headOfValue)
    expect([...heads].sort()).toEqual(heads)
  })
})

describe('a tree of lines', () => {
  it.each([
    [1, ''],
    [2, 'a shared b'],
    [3, 'a long shared beginning'],
  ])('has the lines of a sorted map, through three levels and back: seed %d, keys after %j', (seed, shared) => {
    const random = seeded(seed)
    const model = new Map<string, string>()
    let [tree, earlier, earlierLines] = [noLines, noLines, new Set<string>()]
    for (let step = 1; step <= 12_000; step++) {
      const head = headOfKey(shared + String(Math.floor(random() * 3_000)))
      const line = random() < (step < 6_000 ? 0.1 : 0.95) ? undefined : `${head}${'x'.repeat(random() < 0.01 ? 5_000 : random() * 900)}\n`
      if (line !== undefined || model.has(head)) tree = withLine(tree, head, line)
      if (line === undefined) model.delete(head)
      else model.set(head, line)
      if (lineAt(tree, head) !== line) throw new Error(`step ${step}: ${head} is wrong`)
      if (step % 1_000 > 3) continue
      const lines = [...model.values()].sort()
      const [start, end] = [Math.floor(lines.length * random()), lines.length - 1]
      expect([tree.size, rankOf(tree, head)]).toEqual([lines.length, lines.filter((one) => one < head).length])
      expect([...linesIn(tree)].join('')).toBe(lines.join(''))
      expect([...linesIn(tree, start, end, true)].join('')).toBe(lines.slice(start, end).reverse().join(''))
      const now = new Set(lines)
      const [removed, added] = [[...earlierLines].filter((one) => !now.has(one)), lines.filter((one) => !earlierLines.has(one))]
      expect(difference(earlier, tree, Infinity)).toEqual({ removed, added })
      ;[earlier, earlierLines] = [tree, now]
    }
  })

  it('keeps each version, in whatever order versions are written and read', () => {
    const random = seeded(4)
    const pick = (count: number): number => Math.floor(random() * count)
    const versions = [{ tree: noLines, model: new Map<string, string>() }]
    for (let step = 0; step < 600; step++) {
      const base = versions.at(-1 - pick(Math.min(3, versions.length)))!
      const [model, near] = [new Map(base.model), pick(100)]
      let { tree } = base
      for (let count = pick(40); count > 0; count--) {
        const head = headOfKey(`${near}.${pick(30)}`)
        const line = random() < 0.3 ? undefined : `${head}${step}${'x'.repeat(pick(3) * 700)}\n`
        tree = withLine(tree, head, line)
        if (line === undefined) model.delete(head)
        else model.set(head, line)
      }
      versions.push({ tree, model })
      const read = versions.at(-1 - pick(Math.min(5, versions.length)))!
      const heads = Array.from({ length: 30 }, (_, i) => headOfKey(`${near}.${i}`))
      expect(heads.map((head) => lineAt(read.tree, head))).toEqual(heads.map((head) => read.model.get(head)))
      if (random() >= 0.2) continue
      expect([...linesIn(read.tree)].join('') === [...read.model.values()].sort().join('')).toBe(true)
    }
  })

  const lines = Array.from({ length: 30_000 }, (_, i) => `${headOfKey(String((i * 7_919) % 30_011))}${i}\n`)
  const large = (): Lines => atOnce(buildTree([...lines].sort()))

  it('is compared with another one by the few leaves that they do not share', () => {
    const before = large()
    const after = withLine(withLine(before, '17\t', '17\t0\n'), '2999\t')
    expect(difference(before, after, 8)).toMatchObject({ removed: { length: 2 }, added: ['17\t0\n'] })
    expect(difference(before, large(), 8)).toBeNull()
  })

  it('is sorted with many pauses', () => {
    const work = sortLines(lines, (line) => [line])
    expect([...linesIn(atOnce(sortLines(lines, (line) => [line])))].join('')).toBe([...lines].sort().join(''))
    expect([...work].length).toBeGreaterThan(100)
  })

  it('is sorted as the engine sorts, with equal lines, long common beginnings and any code units', async () => {
    const start = fc.constantFrom('', 'a', 'a'.repeat(63), 'a'.repeat(64), 'a'.repeat(130), 'b'.repeat(1_100))
    const rest = fc.array(unit, { maxLength: 3 }).map((codes) => String.fromCharCode(...codes))
    const repeated = fc.tuple(start, rest, fc.constantFrom(1, 1, 1, 40))
    await fc.assert(
      fc.property(fc.array(repeated, { maxLength: 120, size: 'max' }), (all) => {
        const given = all.flatMap(([first, last, count]) => Array<string>(count).fill(`${headOfKey(first + last)}\n`))
        return [...linesIn(atOnce(sortLines(given, (line) => [line])))].join('') === [...given].sort().join('')
      }),
      { numRuns: 40 },
    )
  })
})
