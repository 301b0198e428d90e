import { expect, it } from '@jest/globals'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { lastValueFrom } from 'rxjs'
import type { StorageError } from '../../streams/storage/storage.js'
import { createServer, prepare } from './example.js'
import { temporaryDirectory } from './support.js'
import { iterate } from '../../streams/base/rx/iterable.js'
import { apiEntries } from '../docs/api.js'
import { commandsOf } from '../given.js'

const read = (path: string): string => readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8')

it('the page shows test/storage/example.ts', () => {
  expect(read('docs/sinks.md')).toContain(`\`\`\`ts\n${read('test/storage/example.ts')}\`\`\``)
})

it('and its server keeps its log across a restart', async () => {
  const directory = join(temporaryDirectory(), 'n1')
  await prepare(directory)
  const seen: string[] = []
  for (const day of ['first', 'second']) {
    const server = createServer(directory)
    server.start()
    for await (const role of server.role$) if (role === 'Leader') break
    server.propose(`the ${day} day`)
    for await (const { command } of iterate(commandsOf(server))) {
      seen.push(command)
      if (command === `the ${day} day`) break
    }
    await lastValueFrom(server.close())
  }
  expect(seen).toEqual(['the first day', 'the first day', 'the second day'])
})

it('the reference explains every error of a storage', () => {
  const tags: Record<StorageError['_tag'], true> = {
    NotBootstrapped: true,
    WrongIdentity: true,
    Locked: true,
    Unreadable: true,
    Corrupt: true,
    Unsupported: true,
    StorageFull: true,
    StorageFailed: true,
  }
  const { description } = apiEntries().find(({ name }) => name === 'StorageError')!
  expect([...description.matchAll(/- `(\w+)`:/g)].map(([, tag]) => tag)).toEqual(Object.keys(tags))
})
