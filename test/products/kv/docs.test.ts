import { expect, it } from '@jest/globals'
import { readFileSync } from 'node:fs'
import { defaultLimits } from '../../../src/products/kv/limits.js'
import { defaultsIn } from '../../docs/defaults.js'
import { seen } from './example.js'

const read = (path: string): string => readFileSync(path, 'utf8')
const page = read('docs/kv/kv.md')

it('the page shows test/products/kv/example.ts', () => {
  expect(page).toContain(`\`\`\`ts\n${read('test/products/kv/example.ts')}\`\`\``)
})

it('and it does what its comments say', () => {
  const ada = { key: 'users/ada', createRevision: 2, modRevision: 2, version: 1, value: new TextEncoder().encode('1815') }
  const put = { _tag: 'Put', revision: 2, key: ada.key, kv: ada, prevKv: null }
  const deleted = { _tag: 'Delete', revision: 3, key: ada.key, kv: null, prevKv: ada }
  const [written, before, after, past, events] = seen
  expect(written).toEqual({ _tag: 'Written', revision: 2, prevKv: null })
  expect([before, after, past]).toEqual([ada, null, ada].map((right) => ({ _tag: 'Right', right })))
  expect([...(events as unknown as { right: Iterable<unknown> }).right]).toEqual([put, deleted])
})

it('the page names every limit with its default', () => {
  expect(defaultsIn(page.split('## In a program')[0]!)).toEqual(defaultLimits)
})
