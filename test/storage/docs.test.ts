import { expect, it } from '@jest/globals'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { lastValueFrom } from 'rxjs'
import type { StorageError } from '../../streams/storage/storage.js'
import { createServer, prepare } from './example.js'
import { temporaryDirectory } from './support.js'
import { iterate } from '../../streams/base/rx/iterable.js'
import { commandsOf } from '../given.js'

const read = (path: string): string => readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8')
const page = read('docs/storage.md')

it('the page shows test/storage/example.ts', () => {
  const shown = /```ts\n([\s\S]*?)```/.exec(page)?.[1]
  expect(shown).toBe(read('test/storage/example.ts'))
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

it('the page on errors has a row for every error of a storage', () => {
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
  const section = read('docs/errors.md')
    .split(/^#+ /m)
    .find((text) => text.startsWith('Errors of a storage\n'))!
  expect([...section.matchAll(/^\| `([A-Z]\w+)` \|/gm)].map(([, tag]) => tag)).toEqual(Object.keys(tags))
})
