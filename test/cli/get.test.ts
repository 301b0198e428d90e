import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { PassThrough } from 'node:stream'
import { text } from 'node:stream/consumers'
import { filter, firstValueFrom, NEVER } from 'rxjs'
import type { CommandCall } from '../../cli/command.js'
import { get } from '../../cli/commands/get.js'
import type { Io } from '../../cli/io.js'
import { exitCodeOf } from '../../cli/outcome.js'
import { createClient } from '../../streams/kv.js'
import { httpTransport } from '../../streams/node.js'
import { type HttpCluster, httpCluster } from '../products/kv/rest/httpCluster.js'

let cluster: HttpCluster
let endpoints: ReadonlyArray<string>
beforeAll(async () => {
  cluster = await httpCluster()
  await cluster.leader()
  endpoints = Object.values(cluster.peers)
  const client = createClient({ transport: httpTransport(), endpoints })
  for (const key of ['u/b', 'u/c', 'u/a', 'other']) await client.put(key, key.toUpperCase())
  client.close()
  // A stale read may go to any server.
  for (const { store$ } of cluster.servers.values()) await firstValueFrom(store$.pipe(filter(({ keys }) => keys.size === 4)))
})
afterAll(() => cluster.close())

const list = async (options: CommandCall['options']): Promise<readonly [code: number, printed: string]> => {
  const stdout = new PassThrough()
  const io = { env: {}, stdin: new PassThrough(), stdout, stderr: new PassThrough(), interrupt$: NEVER } as unknown as Io
  const outcome = await get({ args: ['u/'], options, settings: { endpoints }, json: false, io })
  stdout.end()
  return [exitCodeOf(outcome), (await text(stdout)) + (outcome._tag === 'Done' ? String(outcome.text) : outcome.message)]
}

describe('rxraft get --prefix', () => {
  it.each<readonly [CommandCall['options'], string]>([
    [{}, 'u/a\tU/A\nu/b\tU/B\nu/c\tU/C\n'],
    [{ sortBy: 'modRevision', descending: true, limit: '2' }, 'u/a\tU/A\nu/c\tU/C\n'],
    [{ descending: true, keysOnly: true }, 'u/c\nu/b\nu/a\n'],
    [{ maxModRevision: '1' }, ''],
    [{ countOnly: true }, '3\n'],
    [{ countOnly: true, stale: true }, '3\n'],
  ])('%j', async (options, printed) => {
    expect(await list({ prefix: true, ...options })).toEqual([0, printed])
  })

  it.each<readonly [CommandCall['options'], string]>([
    [{ prefix: true, sortBy: 'age' }, '--sort-by is "age", not one of key, version, createRevision, modRevision, value'],
    [{ prefix: true, minModRevision: 'x' }, '--min-mod-revision is "x", not a whole number'],
    [{ countOnly: true }, '--count-only goes with --prefix'],
  ])('is not understood with %j', async (options, message) => {
    expect(await list(options)).toEqual([2, message])
  })
})
