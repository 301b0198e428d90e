import { describe, expect, it } from '@jest/globals'
import { firstValueFrom, lastValueFrom } from 'rxjs'
import { z } from 'zod'
import { memoryNetwork, memoryStorage, VirtualScheduler } from '../../../../streams/index.js'
import { type Client, createClient, createKvServer, json, memoryTransport, namespace, valuesOf } from '../../../../streams/kv.js'
import { commandsFromNow } from '../../../given.js'

const service = () => {
  const scheduler = new VirtualScheduler()
  const server = createKvServer({ id: 'n1', network: memoryNetwork({ scheduler }).join('n1'), storage: memoryStorage(['n1']), scheduler })
  server.start()
  scheduler.runUntil(1_000)
  const client = namespace(createClient({ transport: memoryTransport([server], { scheduler }), endpoints: ['n1'], scheduler }), 'app/')
  /** Lets 100 ms pass. */
  const done = <A>(promise: Promise<A>): Promise<A> => (scheduler.runUntil(scheduler.now() + 100), promise)
  return { scheduler, server, client, done }
}

describe('a signal of a client', () => {
  it.each<[string, (client: Client, how: { signal: AbortSignal }) => Promise<unknown>]>([
    ['put', (client, how) => client.put('a', '1', how)],
    ['get', (client, how) => client.get('a', { ...how, consistency: 'stale' })],
    ['deleteIf', (client, how) => client.deleteIf('a', { ...how, revision: 1 })],
    ['range', (client, how) => client.range('', how)],
    ['scan', (client, how) => lastValueFrom(client.scan('', how))],
    ['watch', (client, how) => lastValueFrom(client.watch('', how))],
    ['leaderOf', (client, how) => lastValueFrom(client.leaderOf('a', how))],
    ['lease', (client, how) => client.lease({ ttlMs: 5_000, ...how }).acquire()],
    ['campaign', (client, how) => client.campaign('a', '1', how).acquire()],
  ])('ends %s before it is sent, and nothing is written', async (_, call) => {
    const { client, done } = service()
    const controller = new AbortController()
    const waiting = call(client, { signal: controller.signal })
    controller.abort('why')
    await expect(done(waiting)).rejects.toMatchObject({ name: 'ClientError', mayBeApplied: false, cause: 'why' })
    expect((await done(client.range(''))).items).toEqual([])
  })

  it('says that a write in flight may be applied', async () => {
    const { server, client, done } = service()
    await done(client.put('a', '0'))
    const controller = new AbortController()
    commandsFromNow(server.raft).subscribe(() => controller.abort('why'))
    await expect(done(client.put('a', '1', { signal: controller.signal }))).rejects.toMatchObject({ mayBeApplied: true, cause: 'why' })
  })

  it('ends the wait for a lock, but not its holding', async () => {
    const { client, done } = service()
    const controller = new AbortController()
    const first = await done(client.lock('a', { signal: controller.signal }).acquire())
    const second = client.lock('a', { signal: controller.signal }).acquire()
    await done(Promise.resolve())
    controller.abort()
    await expect(done(second)).rejects.toMatchObject({ reason: { _tag: 'Aborted' } })
    expect((await done(client.range('a'))).items.map(({ key }) => key)).toEqual([first.key])
  })
})

describe('disposing', () => {
  it('gives up a lock, and waits until the store has deleted it', async () => {
    const { server, client, done } = service()
    const lock = await done(client.lock('a').acquire())
    let revision = 0
    const disposed = lock[Symbol.asyncDispose]().then(() => (revision = server.store().revision))
    for (let i = 0; i < 20; i++) await Promise.resolve()
    expect(revision).toBe(0)
    expect(await done(disposed)).toBe(lock.token + 1)
  })

  it('rejects if the lease was lost meanwhile', async () => {
    const { scheduler, server, client, done } = service()
    const lease = await done(client.lease({ ttlMs: 5_000 }).acquire())
    server.kill()
    scheduler.runUntil(60_000)
    await expect(firstValueFrom(lease.lost$)).resolves.toMatchObject({ name: 'ClientError' })
    await expect(lease[Symbol.asyncDispose]()).rejects.toMatchObject({ reason: { _tag: 'Refused' } })
  })

  it('closes a client', async () => {
    const { client } = service()
    await client[Symbol.asyncDispose]()
    await expect(client.get('a')).rejects.toMatchObject({ reason: { _tag: 'Closed' } })
  })
})

it('typed values store the output of a Standard Schema, and read it with a second one', async () => {
  const { client, done } = service()
  const lengths = valuesOf(
    client,
    json(
      z.string().transform((text) => text.length),
      z.number(),
    ),
  )
  await done(lengths.put('a', 'abc'))
  expect((await done(lengths.get('a')))?.value).toBe(3)
  await expect(lengths.put('a', 3 as never)).rejects.toThrow(TypeError)
  await done(client.put('a', '"abc"'))
  await expect(done(lengths.get('a'))).rejects.toMatchObject({ name: 'UnreadableValue' })
})
