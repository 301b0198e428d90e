import { afterAll, describe, expect, it } from '@jest/globals'
import ts from 'typescript'
import { circlesAmong } from './tidy/circles.js'
import { commentLinesLongerThan } from './tidy/comments.js'
import { isPacked } from './tidy/density.js'
import { imports, isIn, isOurs } from './tidy/imports.js'
import { forgetSources, importsOf, isNamed, offences, parse, reachedFrom, type Source, sourcesIn } from './tidy/source.js'
import { strayEntryWrites } from './tidy/storeEntries.js'

afterAll(forgetSources)

const ours = ['src', 'streams', 'cli', 'web', 'test', 'marbles', 'bench']

describe('only one module writes the entries of a store', () => {
  it('in src, streams and cli', () => {
    expect(sourcesIn('src', 'streams', 'cli').flatMap(strayEntryWrites)).toEqual([])
  })

  it.each([
    ['streams/products/kv/a.ts', "const entries = [{ _tag: 'Reduce', session, serial: 0, commands }]"],
    ['streams/products/kv/a.ts', "import { reduceEntry } from '../../../src/products/store/log/entry.js'"],
    ['streams/products/store/a.ts', "propose(encodeUtf8(toJson({ _tag: 'Register' })))"],
    ['streams/products/store/a.ts', 'propose(encodeUtf8(JSON.stringify(rolloutEntry(move))))'],
  ])('a violation is detected: %s has %s', (path, text) => {
    expect(strayEntryWrites(parse(path, text))).toHaveLength(1)
  })
})

describe('the code of the store', () => {
  const store = (): ReadonlyArray<Source> => sourcesIn('src/values', 'src/products/store', 'streams/products/store')

  it('declares and assigns one thing at a time', () => {
    expect(store().flatMap((source) => offences(source, isPacked))).toEqual([])
  })

  it.each([
    ['const [a, b] = [1, 2]', 1],
    ['const [a, b] = [1, 2] as const', 1],
    ['let a = 1, b = 2', 1],
    ['[a, b] = [1, 2]', 1],
    ['const [state, effects] = step()', 0],
  ])('`%s` has %d violations', (text, count) => {
    expect(offences(parse('src/a.ts', text), isPacked)).toHaveLength(count)
  })
})

describe('no file imports itself over others, neither at run time nor by type', () => {
  it('in src, streams, cli, web, test, marbles and bench', () => {
    expect(circlesAmong(sourcesIn(...ours))).toEqual([])
  })

  it('a violation is detected, once for each circle, also if a type closes it', () => {
    const sources = [
      parse('src/a.ts', "import { b } from './b.js'\nimport { d } from './d.js'"),
      parse('src/b.ts', "export { c } from './c.js'"),
      parse('src/c.ts', "import type { A } from './a.js'"),
      parse('src/d.ts', "export type E = import('./e.js').E"),
      parse('src/e.ts', "import { d } from './d.js'"),
      parse('src/f.ts', "import { a } from './a.js'\nimport { of } from 'rxjs'"),
      parse('src/g.ts', "import { g } from './g.js'"),
    ]
    expect(circlesAmong(sources)).toEqual([['src/a.ts', 'src/b.ts', 'src/c.ts'], ['src/d.ts', 'src/e.ts'], ['src/g.ts']])
  })
})

describe('lines with comments have at most 120 characters', () => {
  const tooLong = commentLinesLongerThan(120)
  it('in src, streams, cli, web, test, marbles and bench', () => {
    expect(sourcesIn(...ours).flatMap(tooLong)).toEqual([])
  })

  it('a violation is detected, in every kind of comment and only there', () => {
    const long = 'x'.repeat(120)
    const text = [
      `// ${long}`,
      '/**',
      ` * ${long}`,
      ' */',
      `const a = 1 // ${long}`,
      `const b = '// ${long}'`,
      `const c = \`/* ${long} */\``,
    ]
    expect(tooLong(parse('src/a.ts', text.join('\n')))).toEqual(['src/a.ts:1', 'src/a.ts:3', 'src/a.ts:5'])
    expect(tooLong(parse('src/a.ts', `// ${'x'.repeat(117)}`))).toEqual([])
    expect(tooLong(parse('src/a.ts', `// ${'x'.repeat(118)}`))).toEqual(['src/a.ts:1'])
  })
})

describe('the modules that a browser loads', () => {
  const browser = (): ReadonlyArray<Source> =>
    reachedFrom(...['index', 'core', 'kv', 'testingInBrowsers', 'lab', 'sinks', 'store', 'react'].map((entry) => `streams/${entry}.ts`))
  const leaves = imports((i) => i.target.startsWith('node:') || isIn(i.target, 'cli') || i.target === 'commander')

  it('reaches no module of Node and no command', () => {
    expect(browser().flatMap(leaves)).toEqual([])
  })

  it('names no global that only Node has, but for the one module that looks whether `process` exists', () => {
    const others = browser().filter(({ path }) => path !== 'streams/base/asyncContext.ts')
    expect(others.flatMap((source) => offences(source, isNamed(/^(process|Buffer|require|__dirname|__filename|global)$/)))).toEqual([])
  })

  it('calls no function that the oldest supported browsers lack, although the compiler knows it', () => {
    const isTooNew = isNamed(/^(getOrInsert(Computed)?|Iterator\.concat|Error\.isError|RegExp\.escape)$/)
    expect(browser().flatMap((source) => offences(source, isTooNew))).toEqual([])
  })

  it('is found by following imports into src', () => {
    expect(browser().map(({ path }) => path)).toContain('src/raft/step.ts')
  })

  it('is not what this test loads: there the same search finds modules of Node', () => {
    expect(reachedFrom('test/project/tidy.test.ts').flatMap(leaves)).toContain('test/project/tidy/source.ts → node:fs')
  })
})

describe('the modules behind an entry', () => {
  const packages = (entry: string): ReadonlyArray<string> =>
    reachedFrom(entry).flatMap((source) => importsOf(source).flatMap((i) => (isOurs(i) ? [] : [i.target])))

  it.each(['index', 'core', 'lab', 'sinks', 'testingInBrowsers'])('streams/%s.ts reaches neither the store nor its tree', (entry) => {
    const paths = reachedFrom(`streams/${entry}.ts`).map(({ path }) => path)
    const store = paths.filter((path) => isIn(path, 'src/products/kv', 'streams/products/kv', 'streams/kv.ts'))
    expect(store).toEqual([])
    expect(packages(`streams/${entry}.ts`)).not.toContain('sorted-btree')
  })

  it('streams/kv.ts reaches both: the search finds them where they are', () => {
    expect(packages('streams/kv.ts')).toContain('sorted-btree')
  })

  it('streams/core.ts needs no rxjs', () => {
    expect(packages('streams/core.ts')).not.toContain('rxjs')
  })

  it.each(['index', 'core', 'kv', 'node', 'testingInBrowsers', 'lab', 'sinks', 'etcd', 'store', 'ws', 'react', 'level'])(
    'streams/%s.ts names each of its exports',
    (entry) => {
      const [source] = reachedFrom(`streams/${entry}.ts`)
      const isUnnamed = (node: ts.Node): boolean => ts.isExportDeclaration(node) && node.exportClause === undefined
      expect(offences(source!, isUnnamed)).toEqual([])
    },
  )
})
