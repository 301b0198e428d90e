import { describe, expect, it } from '@jest/globals'
import * as t from 'io-ts'
import { type Client, ClientError, json, namespace, op, UnreadableValue, utf8, valuesOf, when } from '../../../../streams/kv.js'
import { record, virtualCluster } from '../server/cluster.js'

/** A client of a cluster in virtual time, and one of the namespace `app/`. `done` lets time pass. */
const ready = () => {
  const cluster = virtualCluster()
  cluster.run(1_000)
  const client = cluster.client()
  const done = async <T>(promise: Promise<T>): Promise<T> => {
    promise.catch(() => undefined)
    for (let i = 0; i < 5; i++) {
      cluster.run(100)
      await Promise.resolve()
    }
    return promise
  }
  return { cluster, client, app: namespace(client, 'app/'), done }
}

const keysOf = async (client: Client, done: ReturnType<typeof ready>['done']): Promise<ReadonlyArray<string>> =>
  (await done(client.range(''))).items.map(({ key }) => key)

describe('a namespace', () => {
  it('has its own keys, and no others', async () => {
    const { client, app, done } = ready()
    for (const key of ['app', 'app/', 'app0', 'z']) await done(client.put(key, 'outside'))
    await done(app.put('a', '1'))
    await done(app.append('a', '2'))
    expect(await done(app.get('a'))).toMatchObject({ key: 'a', version: 2 })
    expect(await done(app.get('z'))).toBeNull()
    expect(await done(app.compareAndSet('a', '3', { revision: 1 }))).toMatchObject({ _tag: 'Conflict', item: { key: 'a' } })
    expect(await keysOf(app, done)).toEqual(['', 'a'])
    expect(await done(app.deleteRange(''))).toMatchObject({ deleted: 2 })
    expect(await keysOf(client, done)).toEqual(['app', 'app0', 'z'])
    await expect(done(app.put('', 'x'))).rejects.toMatchObject({ reason: { refusal: { _tag: 'KeyEmpty' } } })
  })

  it('holds for transactions and watches, and for a namespace inside it', async () => {
    const { cluster, client, app, done } = ready()
    const inner = namespace(app, 'ü/')
    const watched = record(inner.watch(''))
    cluster.run(100)
    const txn = inner
      .txn()
      .if(when.missing('k'), when.value('none', '!=', ''))
      .else(op.put('k', '1'), op.range(''), op.delete('none'))
      .commit()
    expect((await done(txn)).answers).toMatchObject([{}, { items: [{ key: 'k' }] }, { deleted: 0 }])
    expect(await keysOf(client, done)).toEqual(['app/ü/k'])
    await done(client.put('k', 'outside'))
    await done(inner.delete('k'))
    expect(watched.values).toMatchObject([{ events: [{ item: { key: 'k' } }] }, { events: [{ _tag: 'Delete', key: 'k' }] }])
  })

  it('has its own locks', () => {
    const { cluster, client, app } = ready()
    const [outside, inside] = [record(client.lock('backup')), record(app.lock('backup'))]
    const leader = record(app.leaderOf('backup'))
    cluster.run(1_000)
    const key = expect.stringMatching(/^backup\//)
    expect([outside.values, inside.values]).toMatchObject([[{ key }], [{ key }]])
    expect(leader.values.at(-1)).toMatchObject({ key })
    expect([...cluster.leader().store().keys.copy().values()].map((one) => one.key.slice(0, 4)).sort()).toEqual(['app/', 'back'])
  })

  it('is one of a client that createClient has made', () => {
    expect(() => namespace({ ...ready().client }, 'app/')).toThrow(expect.objectContaining({ name: 'InvalidOption', option: 'client' }))
  })

  it('has a prefix that is text', () => {
    expect(() => namespace(ready().client, '\ud800')).toThrow(expect.objectContaining({ name: 'InvalidOption', option: 'prefix' }))
  })
})

describe('values of one type', () => {
  const User = t.type({ born: t.number }, 'User')

  it('are written and read as such', async () => {
    const { cluster, client, done } = ready()
    const users = valuesOf(client, json(User))
    const watched = record(users.watch(''))
    cluster.run(100)
    const { revision } = await done(users.put('ada', { born: 1 }))
    expect(await done(users.compareAndSet('ada', { born: 1815 }, { revision }))).toMatchObject({ _tag: 'Written' })
    expect(await done(users.compareAndSet('ada', { born: 0 }, { revision }))).toMatchObject({ item: { value: { born: 1815 } } })
    expect((await done(users.range('a'))).items).toMatchObject([{ value: { born: 1815 } }])
    expect(await done(valuesOf(client, utf8).get('ada'))).toMatchObject({ value: '{"born":1815}' })
    expect(await done(users.get('eve'))).toBeNull()
    const scanned = record(users.scan(''))
    cluster.run(100)
    expect(scanned.values).toMatchObject([{ key: 'ada', value: { born: 1815 } }])
    expect(watched.values).toMatchObject([
      { events: [{ item: { value: { born: 1 } } }] },
      { events: [{ item: { value: { born: 1815 } } }] },
    ])
  })

  it.each(['{', '{"born":"long ago"}', Uint8Array.of(0xff)])('are refused if they are of another one: %p', async (value) => {
    const { client, done } = ready()
    await done(client.put('ada', value))
    const refused = done(valuesOf(client, json(User)).get('ada'))
    await expect(refused).rejects.toBeInstanceOf(UnreadableValue)
    await expect(refused).rejects.toMatchObject({ key: 'ada' })
  })

  it('fail as those of the client do', async () => {
    const { client, done } = ready()
    await expect(done(valuesOf(client, utf8).put('', 'x'))).rejects.toBeInstanceOf(ClientError)
  })
})
