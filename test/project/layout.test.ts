import { afterAll, describe, expect, it } from '@jest/globals'
import { imports, isIn, isOurs } from './tidy/imports.js'
import { forgetSources, parse, sourcesIn } from './tidy/source.js'

afterAll(forgetSources)

const importing = (path: string, target: string) => parse(path, `import type { A } from '${target}'`)

describe('the library imports nothing from the products', () => {
  const isProduct = (path: string): boolean => isIn(path, 'src/products', 'streams/products')
  const isEntry = (path: string): boolean => /^streams\/\w+\.ts$/.test(path)
  const crossesWall = imports(({ target }, path) => isProduct(target) && !isProduct(path) && !isEntry(path))

  it('except in the entry points', () => {
    expect(sourcesIn('src', 'streams').flatMap(crossesWall)).toEqual([])
  })

  it.each([
    ['streams/replica/health.ts', '../products/store/options.js'],
    ['streams/testing/marbles.ts', '../../src/products/kv/store.js'],
    ['src/records.ts', './products/service/key.js'],
  ])('a violation is detected, also by a type: %s imports %s', (path, target) => {
    expect(crossesWall(importing(path, target))).toHaveLength(1)
  })
})

/** Each folder with those that it may import, beside itself. streams/README.md has the picture. */
const rooms: Record<string, ReadonlyArray<string>> = {}
const room = (folder: string, ...below: ReadonlyArray<string>): void => {
  rooms[folder] = [...new Set(below.flatMap((other) => [other, ...rooms[other]!]))]
}
room('src/options')
room('src/raft', 'src/options')
room('src/values', 'src/raft')
room('src/idempotency', 'src/values')
room('src/scan', 'src/idempotency')
room('streams/base', 'src/raft')
room('streams/wire', 'streams/base', 'src/idempotency')
room('streams/storage', 'streams/wire')
room('streams/network', 'streams/storage')
room('streams/stateMachine', 'streams/storage')
room('streams/loop', 'streams/network')
room('streams/sinks', 'streams/loop', 'streams/stateMachine')
room('streams/server', 'streams/sinks')
room('streams/scan', 'streams/server', 'src/scan')
room('streams/replica', 'streams/scan')
room('streams/testing', 'streams/replica')

room('src/products/service', 'src/raft')
room('src/products/store', 'src/products/service', 'src/idempotency')
room('src/products/kv', 'src/products/service')
room('src/products/kv/shards', 'src/products/kv')
room('streams/products/service', 'streams/server', 'src/products/service')
room('streams/products/lab', 'streams/products/service')
room('streams/products/store', 'streams/products/service', 'src/products/store')
room('streams/products/store/archive', 'streams/products/store', 'streams/replica')
room('streams/products/store/restart', 'streams/products/store/archive')
room('streams/products/store/monitor', 'streams/products/store/archive')
room('streams/products/store/admin', 'streams/products/store/archive')
room('streams/products/store/open', ...['restart', 'monitor', 'admin'].map((name) => `streams/products/store/${name}`))
room('streams/products/store/testing', 'streams/products/store', 'streams/testing')
room('streams/products/kv', 'streams/products/service', 'src/products/kv/shards')
room('streams/products/kv/shards', 'streams/products/kv', 'streams/products/store')
room('streams/products/kv/monitor', 'streams/products/kv/shards', 'streams/replica')
room('streams/products/kv/etcd', 'streams/products/kv/monitor')
room('streams/products/kv/rest', 'streams/products/kv/etcd')
room('streams/products/kv/simulate', 'streams/products/kv', 'streams/testing')
room('streams/products/recovery', 'streams/products/kv/shards')
room('streams/products/store/simulate', 'streams/products/store/open', 'streams/products/recovery', 'streams/testing')
room('streams/products', 'streams/products/store', 'streams/scan')

describe('imports go one way', () => {
  const roomOf = (path: string): string | undefined =>
    Object.keys(rooms)
      .filter((name) => isIn(path, name))
      .toSorted((a, b) => b.length - a.length)[0]
  const isShared = (path: string): boolean => /^src\/\w+\.ts$/.test(path)
  const leadsUp = imports((i, path) => {
    const own = roomOf(path)
    if (own === undefined || !isOurs(i) || isShared(i.target)) return false
    const isHiddenScan = isIn(i.target, 'src/scan') && !isIn(path, 'src/scan', 'streams/scan')
    return isHiddenScan || ![own, ...rooms[own]!].includes(roomOf(i.target) ?? '')
  })

  it('between the rooms of src and streams, so that no two import each other', () => {
    expect(sourcesIn('src', 'streams').flatMap(leadsUp)).toEqual([])
  })

  it('and every folder there is one of the rooms', () => {
    const folders = sourcesIn('src', 'streams').flatMap(({ path }) => /^\w+\/(products\/|(?!products))\w+(?=\/)/.exec(path)?.[0] ?? [])
    expect([...new Set(folders)].filter((folder) => !(folder in rooms))).toEqual([])
    expect(Object.keys(rooms).filter((folder) => sourcesIn(folder).length === 0)).toEqual([])
  })

  it.each([
    ['streams/server/a.ts', '../scan/gate.js'],
    ['streams/base/warn.ts', '../index.js'],
    ['streams/replica/a.ts', '../../src/scan/decide.js'],
    ['streams/products/store/define/slice.ts', '../../kv/text.js'],
    ['streams/products/store/define/slice.ts', '../../../../src/products/kv/store.js'],
    ['streams/products/store/define/slice.ts', '../simulate/run.js'],
    ['streams/products/store/createStore.ts', './open/openStore.js'],
    ['streams/products/kv/text.ts', './shards/moving.js'],
    ['streams/products/kv/text.ts', '../store/define/slice.js'],
    ['streams/products/kv/rest/keys.ts', '../../../testing/cluster.js'],
    ['src/products/kv/store.ts', '../store/log/entry.js'],
    ['src/products/kv/store.ts', '../../../streams/base/warn.js'],
    ['src/raft/step.ts', '../values/json.js'],
  ])('a violation is detected: %s imports %s', (path, target) => {
    expect(leadsUp(importing(path, target))).toHaveLength(1)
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

/** Each room may import those before it. `.` stands for the files beside the rooms. */
describe.each([
  ['streams/server', 'metrics life options changes contract members lead machine calls .'],
  ['src/products/store', 'format table reduce changes versions log dispatch lead query page archive'],
  [
    'streams/products/store',
    'define log dispatch lead read versions jobs page serve react archive restart monitor admin open testing simulate',
  ],
  ['streams/products/kv', 'auth json router client dashboard server disk gateway shards monitor etcd rest simulate'],
])('the rooms of %s', (folder, names) => {
  const order = names.split(' ')
  const roomOf = (path: string): string => /^\w+(?=\/)/.exec(path.slice(folder.length + 1))?.[0] ?? '.'
  const floorOf = (path: string): number => (isIn(path, folder) ? order.indexOf(roomOf(path)) : -1)
  const leadsUp = imports(({ target }, path) => floorOf(path) >= 0 && floorOf(target) > floorOf(path))

  it('are all in the order', () => {
    expect(new Set(['.', ...sourcesIn(folder).map(({ path }) => roomOf(path))])).toEqual(new Set(['.', ...order]))
  })

  it('import one way', () => {
    expect(sourcesIn(folder).flatMap(leadsUp)).toEqual([])
  })

  it('a violation is detected', () => {
    expect(leadsUp(importing(`${folder}/${order[0]}/a.ts`, `../${order[1]}/b.js`))).toHaveLength(1)
  })
})
