import { afterAll, beforeAll, expect, it, jest } from '@jest/globals'
import { readFileSync } from 'node:fs'
import { dequeue, enqueue, pass } from '../../../../examples/recipes.js'
import { createClient, createKvServer, memoryTransport } from '../../../../streams/kv.js'
import { memoryNetwork } from '../../../../streams/network/memory/memoryNetwork.js'
import { memoryStorage } from '../../../../streams/storage/memory/memoryStorage.js'
import { ignoreStalls } from '../../../stalls.js'

ignoreStalls()

const read = (path: string): string => readFileSync(new URL(`../../../../${path}`, import.meta.url), 'utf8')

const server = createKvServer({ id: 'n1', network: memoryNetwork().join('n1'), storage: memoryStorage(['n1']) })
const client = createClient({ transport: memoryTransport([server]), endpoints: ['n1'] })
beforeAll(() => server.start())
afterAll(() => {
  client.close()
  server.close()
})

it('the page shows examples/recipes.ts', () => {
  expect(read('docs/kv/client.md')).toContain(`\`\`\`ts\n${read('examples/recipes.ts')}\`\`\``)
})

it('a queue gives each job to one client, in order, and lets clients wait', async () => {
  for (const job of ['a', 'b', 'c']) await enqueue(client, 'mail', job)
  expect(await dequeue(client, 'mail')).toBe('a')
  const taken = Promise.all([1, 2, 3, 4].map(() => dequeue(client, 'mail')))
  for (const job of ['d', 'e']) await enqueue(client, 'mail', job)
  expect((await taken).sort()).toEqual(['b', 'c', 'd', 'e'])
})

it('a barrier holds until its key is deleted', async () => {
  const passed: string[] = []
  const goes = async (name: string): Promise<number> => pass(client, 'gate').then(() => passed.push(name))
  await goes('early')
  await client.put('gate', '')
  const late = Promise.all([goes('late'), goes('later')])
  await client.put('gate', 'still closed')
  await client.delete('gate2')
  expect(passed).toEqual(['early'])
  await client.delete('gate')
  await late
  expect(passed.sort()).toEqual(['early', 'late', 'later'])
})

it('the page shows examples/scheduler.ts, of which one program at a time gets the runs', async () => {
  expect(read('docs/kv/client.md')).toContain(`\`\`\`ts\n${read('examples/scheduler.ts')}\`\`\``)
  const log = jest.spyOn(console, 'log').mockImplementation(() => undefined)
  await import('../../../../examples/scheduler.js')
  const lines = log.mock.calls.map(([line]) => String(line))
  log.mockRestore()
  expect(lines.map((line) => line.slice(2))).toEqual([1, 2, 3, 4, 5, 6].map((run) => `makes report ${run}`))
  const programs = lines.map(([name]) => name)
  expect([programs[0], programs[2], programs[4]].sort()).toEqual(['a', 'b', 'c'])
  expect([programs[1], programs[3], programs[5]]).toEqual([programs[0], programs[2], programs[4]])
})
