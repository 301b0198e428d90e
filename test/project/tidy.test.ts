import { afterAll, describe, expect, it } from '@jest/globals'
import ts from 'typescript'
import { circlesAmong } from './tidy/circles.js'
import { commentLinesLongerThan } from './tidy/comments.js'
import { isPacked } from './tidy/density.js'
import { forgetSources, type Import, importsOf, isNamed, offences, parse, reachedFrom, type Source, sourcesIn } from './tidy/source.js'
import { strayEntryWrites } from './tidy/storeEntries.js'

afterAll(forgetSources)

/** `path → target` for each import of a source that offends. */
const imports =
  (offends: (imported: Import, path: string) => boolean) =>
  (source: Source): ReadonlyArray<string> =>
    importsOf(source)
      .filter((imported) => offends(imported, source.path))
      .map(({ target }) => `${source.path} → ${target}`)

const isOurs = ({ written }: Import): boolean => written.startsWith('.')
const isIn = (path: string, ...folders: ReadonlyArray<string>): boolean =>
  folders.some((folder) => path === folder || path.startsWith(`${folder}/`))

const ours = ['src', 'streams', 'cli', 'web', 'test', 'marbles', 'bench']

/** Each folder with those that it may import, beside itself. streams/README.md has the picture. */
const rooms: Record<string, ReadonlyArray<string>> = {}
const room = (folder: string, ...below: ReadonlyArray<string>): void => {
  rooms[folder] = [...new Set(below.flatMap((other) => [other, ...rooms[other]!]))]
}
room('src/options')
room('src/raft', 'src/options')
room('src/products/service', 'src/raft')
room('src/products/kv', 'src/products/service')
room('src/values', 'src/products/service')
room('src/idempotency', 'src/values')
room('src/products/store', 'src/idempotency')
room('src/scan', 'src/idempotency')
room('src/products/kv/shards', 'src/products/kv')
room('streams/base', 'src/products/service')
room('streams/raft', 'streams/base', 'src/idempotency')
room('streams/products/lab', 'streams/raft', 'src/products/kv/shards')
room('streams/products/service', 'streams/raft')
room('streams/products/kv', 'streams/products/service', 'src/products/kv/shards')
room('streams/products/store', 'streams/products/service', 'src/products/store')
room('streams/products/store/react', 'streams/products/store')
room('streams/products/kv/shards', 'streams/products/kv', 'streams/products/store')
room('streams/replica/recorder', 'streams/products/kv/shards')
room('streams/replica', 'streams/replica/recorder')
room('streams/products/kv', 'streams/replica')
room('streams/testing', 'streams/products/kv')

describe('imports go one way', () => {
  const isShared = (path: string): boolean => /^src\/\w+\.ts$/.test(path)
  const leadsUp = imports((i, path) => {
    const folder = Object.keys(rooms).find((name) => isIn(path, name))
    if (isIn(path, 'streams/scan') && isIn(i.target, 'src/scan')) return false
    return folder !== undefined && isOurs(i) && !isShared(i.target) && !isIn(i.target, folder, ...rooms[folder]!)
  })

  it('between the rooms of src and streams, so that no two import each other', () => {
    expect(sourcesIn('src', 'streams').flatMap(leadsUp)).toEqual([])
  })

  it('and every folder there is one of the rooms', () => {
    const folders = sourcesIn('src', 'streams').flatMap(({ path }) => /^\w+\/\w+(?=\/)/.exec(path)?.[0] ?? [])
    expect([...new Set(folders)].sort()).toEqual(Object.keys(rooms).sort())
  })

  it.each([
    ['streams/loop/raft.ts', '../../kv/text.js'],
    ['streams/products/kv/text.ts', '../shards/moving.js'],
    ['streams/products/kv/rest/keys.ts', '../../testing/cluster.js'],
    ['streams/products/store/define/slice.ts', '../../kv/text.js'],
    ['streams/products/store/define/slice.ts', '../../../src/kv/store.js'],
    ['streams/products/kv/text.ts', '../store/slice.js'],
    ['src/products/kv/store.ts', '../store/entry.js'],
    ['src/scan/decide.ts', '../store/log/entry.js'],
    ['streams/base/warn.ts', '../index.js'],
    ['src/raft/step.ts', '../kv/store.js'],
    ['src/products/kv/store.ts', '../../streams/base/warn.js'],
  ])('a violation is detected: %s imports %s', (path, target) => {
    expect(leadsUp(parse(path, `import type { A } from '${target}'`))).toHaveLength(1)
  })

  it.each([
    { folder: 'streams', may: ['src'] },
    { folder: 'cli', may: ['src', 'streams'] },
    { folder: 'web', may: ['src', 'streams'] },
  ])('$folder imports only $may', ({ folder, may }) => {
    expect(sourcesIn(folder).flatMap(imports((i) => isOurs(i) && !isIn(i.target, folder, ...may)))).toEqual([])
  })

  it('a folder that does not exist is an error', () => {
    expect(() => sourcesIn('streams/moved')).toThrow('ENOENT')
  })
})

describe('the rooms of streams/raft', () => {
  /** Each may import those before it. */
  const order = [
    'wire',
    'storage',
    'network',
    'host',
    'stateMachine',
    'loop',
    'sinks',
    'server',
    'idempotency',
    'scan',
    'autopilot',
    'tabs',
  ]
  const floorOf = (path: string): number => order.findIndex((name) => isIn(path, `streams/raft/${name}`))
  const leadsUp = imports(({ target }, path) => floorOf(target) > floorOf(path))

  it('hold all its files', () => {
    expect(new Set(sourcesIn('streams/raft').map(({ path }) => path.split('/')[2]))).toEqual(new Set(order))
  })

  it('import one way, so that no two import each other', () => {
    expect(sourcesIn('streams/raft').flatMap(leadsUp)).toEqual([])
  })

  it('a violation is detected, also by a type', () => {
    const text = "import type { A } from '../scan/gate.js'\nimport { b } from '../wire/codec.js'"
    expect(leadsUp(parse('streams/raft/server/a.ts', text))).toEqual(['streams/raft/server/a.ts → streams/scan/gate.ts'])
  })
})

it('the rooms of streams/server import one way, and none imports the files that make a server', () => {
  const order = ['metrics', 'life', 'options', 'changes', 'contract', 'members', 'lead', 'machine', 'calls', '']
  const floorOf = (path: string): number => order.findIndex((name) => path.startsWith(`streams/server/${name}${name && '/'}`))
  const leadsUp = imports(({ target }, path) => floorOf(target) > floorOf(path))
  expect(sourcesIn('streams/server').flatMap(leadsUp)).toEqual([])
})

it('the rooms of streams/products/store import one way', () => {
  const order = ['define', 'log', 'dispatch', 'lead', 'read', 'versions', 'jobs', 'page', 'serve']
  const floorOf = (path: string): number => order.findIndex((name) => isIn(path, `streams/products/store/${name}`))
  const leadsUp = imports(({ target }, path) => floorOf(target) > floorOf(path))
  expect(sourcesIn(...order.map((name) => `streams/products/store/${name}`)).flatMap(leadsUp)).toEqual([])
})

describe('the rooms of src/products/store', () => {
  /** Each may import those before it. */
  const order = ['format', 'table', 'reduce', 'changes', 'versions', 'log', 'dispatch', 'lead', 'query', 'page', 'archive']
  const floorOf = (path: string): number => order.findIndex((name) => isIn(path, `src/products/store/${name}`))
  const leadsUp = imports(({ target }, path) => floorOf(target) > floorOf(path))

  it('hold all its files', () => {
    expect(new Set(sourcesIn('src/products/store').map(({ path }) => path.split('/')[2]))).toEqual(new Set(order))
  })

  it('import one way', () => {
    expect(sourcesIn('src/products/store').flatMap(leadsUp)).toEqual([])
  })

  it('a violation is detected', () => {
    const text = "import type { A } from '../log/entry.js'\nimport { b } from '../format/shape.js'"
    expect(leadsUp(parse('src/store/table/a.ts', text))).toEqual(['src/store/table/a.ts → src/products/store/log/entry.ts'])
  })
})

describe('only one module writes the entries of a store', () => {
  it('in src, streams and cli', () => {
    expect(sourcesIn('src', 'streams', 'cli').flatMap(strayEntryWrites)).toEqual([])
  })

  it.each([
    ['streams/shards/a.ts', "const entries = [{ _tag: 'Reduce', session, serial: 0, commands }]"],
    ['streams/shards/a.ts', "import { reduceEntry } from '../../src/products/store/log/entry.js'"],
    ['streams/store/a.ts', "propose(encodeUtf8(toJson({ _tag: 'Register' })))"],
    ['streams/store/a.ts', 'propose(encodeUtf8(JSON.stringify(rolloutEntry(move))))'],
  ])('a violation is detected: %s has %s', (path, text) => {
    expect(strayEntryWrites(parse(path, text))).toHaveLength(1)
  })
})

describe('the code of the store', () => {
  const store = (): ReadonlyArray<Source> =>
    sourcesIn('src/values', 'src/products/store', 'streams/products/store', 'streams/products/store/react')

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
