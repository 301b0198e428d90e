import { afterAll, describe, expect, it, jest } from '@jest/globals'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { Dir, linkSync, mkdirSync, mkdtempSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { firstValueFrom, Subject } from 'rxjs'
import { directorySink, s3Sink } from '../../streams/node.js'
import { createCallQueue } from '../../streams/products/store/archive/directorySink.js'
import { memorySink } from '../../streams/products/store/archive/memorySink.js'
import { credentials, serveBucket } from './bucket.js'
import { freePorts } from './processes.js'

jest.setTimeout(60_000)

const root = mkdtempSync(join(tmpdir(), 'rxraft-sinks-'))
const { server, files, origin, url } = await serveBucket(root)
mkdirSync(join(files, 'many'))
for (let i = 1_000; i < 3_100; i++) writeFileSync(join(files, 'many', String(i)), 'x')
afterAll(async () => {
  await server.kill('SIGKILL')
  rmSync(root, { recursive: true })
})

it.each([
  ['memorySink', memorySink()],
  ['directorySink', directorySink(join(root, 'new', 'archive'), { reserveBytes: 0 })],
  ['s3Sink', s3Sink({ url: `${url}/R&D + more/`, credentials: () => Promise.resolve(credentials) })],
  ['s3Sink with an encoded URL', s3Sink({ url: `${url}/B%C3%BCro%201`, credentials })],
])('%s puts, gets, lists and deletes', async (_, sink) => {
  const names = async (prefix: string, after = '') => (await sink.list(prefix, after)).map(({ name }) => name).sort()
  expect(await names('')).toEqual([])
  const bytes = randomBytes(100_001).subarray(1)
  const all = ['a/base/1', 'a/log/1', 'a/log/3', 'ab/log/1']
  for (const name of all) await sink.put(name, bytes)
  expect(bytes.equals(await sink.get('a/log/3'))).toBe(true)
  expect([await names(''), await names('a/'), await names('b/log/'), await names('a/log/', 'a/log/4')]).toEqual([
    all,
    all.slice(0, 3),
    [],
    [],
  ])
  for (const after of ['a/log/1', 'a/log/2']) expect(await sink.list('a/log/', after)).toEqual([{ name: 'a/log/3', bytes: 100_000 }])
  expect(
    (await sink.list('', 'a/base/1', { limit: 2 }))
      .map(({ name }) => name)
      .sort()
      .slice(0, 2),
  ).toEqual(all.slice(1, 3))
  await sink.delete('a/log/3')
  await sink.delete('a/log/3')
  await expect(sink.get('a/log/3')).rejects.toThrow(/not exist|ENOENT|404/)
})

describe('s3Sink', () => {
  it('lists more than one page', async () => {
    const listed = await s3Sink({ url, credentials }).list('many/', 'many/1049')
    expect(listed.map(({ name }) => name).sort()).toEqual(Array.from({ length: 2_050 }, (_, i) => `many/${1_050 + i}`))
  })

  it('says what is wrong with its key, its bucket or its options', async () => {
    await expect(s3Sink({ url, credentials: { ...credentials, secretAccessKey: 'wrong' } }).list('', '')).rejects.toThrow('403')
    await expect(s3Sink({ url: `${origin}/other`, credentials }).list('', '')).rejects.toThrow('NoSuchBucket')
    expect(() => s3Sink({ url: `${url}/100%`, credentials })).toThrow('%25')
    for (const wrong of [undefined, origin, 's3://shop', url.replace('//', '//ann:secret@')])
      expect(() => s3Sink({ url: wrong, credentials })).toThrow('must have the form')
    expect(() => s3Sink({ url, credentials: { ...credentials, accessKeyId: undefined } })).toThrow('accessKeyId')
  })

  it('refuses a web page and a redirect, and ends a request at its signal', async () => {
    const [port] = await freePorts(1)
    const waiting = new AbortController()
    const web = createServer(({ method }, response) => {
      if (method === 'DELETE') waiting.abort(new Error('enough'))
      else response.writeHead(method === 'GET' ? 200 : 303, { location: '/' }).end('<html>')
    })
    await once(web.listen(port, '127.0.0.1').unref(), 'listening')
    const sink = s3Sink({ url: `http://127.0.0.1:${port}/shop`, credentials })
    await expect(sink.list('', '')).rejects.toThrow('Check the URL')
    await expect(sink.put('a', Uint8Array.of(1))).rejects.toThrow('303')
    await expect(sink.delete('a', { signal: waiting.signal })).rejects.toThrow('enough')
    web.close().closeAllConnections()
  })
})

describe('directorySink', () => {
  it('lists the first names up to a limit, and fills the place of a file that is gone', async () => {
    const path = mkdtempSync(join(root, 'limit'))
    for (let name = 10; name < 60; name++) writeFileSync(join(path, String(name)), '')
    symlinkSync('gone', join(path, '21a'))
    expect((await directorySink(path).list('', '20', { limit: 3 })).map(({ name }) => name)).toEqual(['21', '22', '23'])
  })

  it('lets an upload pass a long listing', async () => {
    const path = mkdtempSync(join(root, 'long'))
    for (let name = 0; name < 200; name++) writeFileSync(join(path, String(name)), '')
    const sink = directorySink(path, { reserveBytes: 0 })
    const listing = sink.list('', '')
    expect(await Promise.race([listing, sink.put('a', Uint8Array.of(1)).then(() => 'uploaded')])).toBe('uploaded')
    expect(await listing).toHaveLength(200)
  })

  it('reads a large folder without a blocking call, which would wait for its writers', async () => {
    const path = mkdtempSync(join(root, 'large'))
    writeFileSync(join(path, '10000'), '')
    for (let name = 10_001; name < 19_000; name++) linkSync(join(path, '10000'), join(path, String(name)))
    const readSync = jest.spyOn(Dir.prototype, 'readSync')
    expect(await directorySink(path).list('', '18899')).toHaveLength(100)
    expect(readSync).not.toHaveBeenCalled()
    readSync.mockRestore()
  })

  it('writes private files, only within its directory, and leaves its reserve', async () => {
    const path = join(root, 'private')
    await expect(directorySink(path, { reserveBytes: 2 ** 52 }).put('a', Uint8Array.of(1))).rejects.toThrow('must stay free')
    const sink = directorySink(path, { reserveBytes: 0 })
    await expect(sink.put('../a', Uint8Array.of(1))).rejects.toThrow('within the archive')
    await sink.put('a', Uint8Array.of(1))
    expect([path, join(path, 'a')].map((one) => statSync(one).mode & 0o077)).toEqual([0, 0])
  })

  it('begins no call beside one that hangs, also after that one is aborted', async () => {
    const enqueue = createCallQueue()
    const mounted$ = new Subject<void>()
    const hang = jest.fn(() => firstValueFrom(mounted$))
    for (let retries = 0; retries < 5; retries++) {
      const waiting = new AbortController()
      const call = enqueue(hang, { signal: waiting.signal })
      await nextTurn()
      waiting.abort()
      await expect(call).rejects.toThrow('aborted')
    }
    const later = enqueue(() => Promise.resolve('done'))
    mounted$.next()
    expect([await later, hang.mock.calls.length]).toEqual(['done', 1])
  })
})
