import { describe, expect, it } from '@jest/globals'
import { readFileSync } from 'node:fs'
import { networkConformance } from '../../../streams/testing/conformance/networkConformance.js'
import { tabsNetwork } from './example.js'

const read = (path: string): string => readFileSync(new URL(`../../../${path}`, import.meta.url), 'utf8')

it.each([
  ['docs/sinks.md', 'test/testing/conformance/example.ts'],
  ['docs/sinks.md', 'examples/own-sinks/natsNetwork.ts'],
])('%s shows %s', (page, file) => {
  const blocks = [...read(page).matchAll(/```ts\n([\s\S]*?)```/g)].map(([, code]) => code)
  expect(blocks).toContain(read(file))
})

describe('the network on the page', () => {
  let trials = 0
  networkConformance(it, {
    make: () => {
      const channelName = `rxraft ${process.pid} ${++trials}`
      return { join: (id) => tabsNetwork(id, channelName) }
    },
    keepsOrder: true,
    deliversAll: true,
    deliversOnce: true,
    tellsUnreachable: false,
    tellsIncarnations: false,
    provesSenders: false,
  })
})
