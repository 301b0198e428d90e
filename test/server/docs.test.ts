import { afterAll, expect, it } from '@jest/globals'
import { readFileSync } from 'node:fs'
import { filter, firstValueFrom, lastValueFrom } from 'rxjs'
import { server } from './example.js'

const read = (path: string): string => readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8')

afterAll(() => server.kill())

it('the page on state machines shows test/server/example.ts', () => {
  const example = read('test/server/example.ts').replace('export const', 'const')
  expect(read('docs/state-machines.md')).toContain(`\`\`\`ts\n${example}\`\`\``)
})

it('and its sum is right, and its log short', async () => {
  await firstValueFrom(server.role$.pipe(filter((role) => role === 'Leader')))
  const proposals = Array.from({ length: 250 }, (_, i) => server.propose(i + 1))
  expect(await lastValueFrom(proposals[249]!)).toMatchObject({ _tag: 'Applied', result: (250 * 251) / 2 })
  const { log } = await firstValueFrom(server.state$.pipe(filter(({ log }) => log.base.index > 0)))
  expect(log.base.index).toBeGreaterThanOrEqual(100)
})
