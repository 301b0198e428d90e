import { expect, it } from '@jest/globals'
import { readdirSync, readFileSync } from 'node:fs'
import { NEVER } from 'rxjs'
import { resolvedClient } from '../../../../streams/products/kv/client/options.js'
import { resolvedHttp } from '../../../../streams/products/kv/rest/options.js'
import { createKvServer } from '../../../../streams/products/kv/server/kvServer.js'
import { kvServerDefaults } from '../../../../streams/products/kv/server/options.js'
import { memoryNetwork } from '../../../../streams/network/memory/memoryNetwork.js'
import { memoryStorage } from '../../../../streams/storage/memory/memoryStorage.js'
import { defaultsIn, numbersIn } from '../../../docs/defaults.js'
import { seen, told } from './example.js'

const root = new URL('../../../../', import.meta.url)
const read = (path: string): string => readFileSync(new URL(path, root), 'utf8')
const clientPage = read('docs/kv/client.md')
const httpPage = read('docs/kv/http.md')

it('the page on the client shows test/products/kv/client/example.ts, but for what it exports', () => {
  const example = read('test/products/kv/client/example.ts')
    .replaceAll('export const', 'const')
    .replace(/const seen = .*\n/, '')
  expect(/```ts\n([\s\S]*?)```/.exec(clientPage)?.[1]).toBe(example)
})

it('and it does what its comments say', () => {
  expect(told).toEqual([2, 3])
  expect(seen).toMatchObject([
    { _tag: 'Written', revision: 3 },
    { _tag: 'Conflict', item: { key: 'greeting', modRevision: 3 } },
    { key: 'greeting', value: new TextEncoder().encode('hi'), createRevision: 2, modRevision: 3, version: 2 },
  ])
})

it('the page on the client names every bound with its default', () => {
  const { backoffMs, ...tuning } = resolvedClient({ transport: { send: () => NEVER, watch: () => NEVER }, endpoints: ['n1'] })
  expect(defaultsIn(clientPage)).toEqual({ ...numbersIn(tuning), session: tuning.session })
  expect(clientPage).toContain(`| \`backoffMs\` | ${backoffMs.min} to ${backoffMs.max.toLocaleString('en')} |`)
})

it('the page on HTTP names every bound with its default', () => {
  const server = createKvServer({ id: 'n1', network: memoryNetwork().join('n1'), storage: memoryStorage(['n1']) })
  const { port: _, ...tuning } = resolvedHttp({ server, port: 0 })
  expect(defaultsIn(httpPage)).toEqual(numbersIn(tuning))
})

it('the page on the store names every bound of its server with its default', () => {
  expect(defaultsIn(read('docs/kv/kv.md').split('## In a program')[1]!)).toEqual(numbersIn(kvServerDefaults))
})

it('the page on errors lists every tag of HTTP under its status, and no other', () => {
  const sources = ['streams/base/http', 'streams/products/kv/rest', 'streams/products/kv/json']
    .flatMap((space) =>
      readdirSync(new URL(space, root), { recursive: true, encoding: 'utf8' })
        .filter((name) => name.endsWith('.ts'))
        .map((name) => read(`${space}/${name}`)),
    )
    .join('\n')
  const problems = [...sources.matchAll(/problem\(\s*(\d{3}),\s*'(\w+)'/g)].map(([, status, tag]) => `${status} ${tag}`)
  const table = [...sources.matchAll(/(?:(?:refusal|membership|user)Status:|transferStatus =)[^{]*\{([\s\S]*?)\n\}/g)]
    .map(([, rows]) => rows)
    .join('\n')
  const refusals = [...table.matchAll(/(\w+): (\d{3})/g)].map(([, tag, status]) => `${status} ${tag}`)
  const unknown = '504 Indeterminate' // The tag is that of the failure.
  const shown = [...read('docs/kv/errors.md').matchAll(/^\| (\d{3}) \| ([^|]+) \|/gm)].flatMap(([, status, tags = '']) =>
    [...tags.matchAll(/`(\w+)`/g)].map(([, tag]) => `${status} ${tag}`),
  )
  expect(shown.sort()).toEqual([...new Set([...problems, ...refusals, unknown])].sort())
})
