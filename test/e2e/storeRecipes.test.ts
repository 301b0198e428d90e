import { afterAll, afterEach, beforeAll, describe, expect, it, jest } from '@jest/globals'
import { execFile, spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { DatabaseSync } from 'node:sqlite'
import { promisify } from 'node:util'
import { AwsClient } from 'aws4fetch'
import { filter, firstValueFrom, interval, lastValueFrom } from 'rxjs'
import { type ArchiveOptions, directorySink, listHistories, openStore } from 'rxraft/node'
import type { Store } from 'rxraft/store'
import { credentials, serveBucket } from './bucket.js'
import { killAll } from './processes.js'
import { encrypted, restore } from '../../examples/store/encrypted.js'
import { exportToSql } from '../../examples/store/exportToSql.js'
import { openCopy, outbox } from '../../examples/store/laptop.js'
import { issues, search } from '../../examples/store/search.js'
import { files, uploads } from '../../examples/store/uploads.js'

/* The recipes of docs/recipes.md. Three of them read what one store, `production`, has left. */

const root = mkdtempSync(join(tmpdir(), 'rxraft-recipes-'))
const at = (name: string): string => join(root, name)
const plainSink = directorySink(at('archive'), { reserveBytes: 0 })
const key = randomBytes(32)
const sink = encrypted(plainSink, key)
const opened: Pick<Store<unknown>, 'close'>[] = []
let history: string

const open = async (name: string, archive?: ArchiveOptions) => {
  const slices = { issues, files, outbox }
  const store = await openStore({ id: 'n1', peers: 'local', cluster: 'shop', data: at(name), slices, archive, log: null })
  opened.push(store)
  return store
}

beforeAll(async () => {
  const store = await open('production', { sink, everyMs: 500 })
  await store.dispatch(outbox.invited('ann@example.org')).result()
  await firstValueFrom(interval(50).pipe(filter(() => Boolean(store.health().archive?.position))))
  await store.dispatch(issues.saved({ id: 'i1', team: 'acme', title: "Ann's café" })).result()
  await writeFile(at('production.backup'), store.backup())
  await lastValueFrom(store.close())
  history = (await listHistories(sink))[0]!.history
})

afterEach(async () => {
  await Promise.all(opened.splice(0).map((store) => lastValueFrom(store.close())))
  jest.restoreAllMocks()
})

afterAll(async () => {
  await killAll()
  rmSync(root, { recursive: true })
})

it.each(readdirSync('examples/store'))('the manual names %s', (name) => {
  expect(readFileSync('docs/recipes.md', 'utf8')).toContain(`\`examples/store/${name}\``)
})

it('an export to SQL has the rows of the archive, and replaces the previous export', async () => {
  for (let run = 0; run < 2; run++) await exportToSql(sink, history, at('export.db'))
  const db = new DatabaseSync(at('export.db'))
  expect(db.prepare('SELECT * FROM issues').all()).toEqual([{ id: 'i1', team: 'acme', title: "Ann's café" }])
  db.close()
})

it('an encrypted archive is restored with its key, and opens neither with another key nor under another name', async () => {
  await restore(sink, history, 'n1', at('restored'))
  expect(await (await open('restored')).read((state) => state.issues.get('i1')?.title)).toBe("Ann's café")
  const { name, bytes } = (await sink.list('', ''))[0]!
  expect(await sink.get(name)).toHaveLength(bytes)
  await expect(encrypted(plainSink, randomBytes(32)).get(name)).rejects.toThrow('authenticate')
  await plainSink.put('other/name', await plainSink.get(name))
  await expect(sink.get('other/name')).rejects.toThrow('authenticate')
  await sink.delete('other/name')
})

it('a copy on a laptop prints the mail that is due, and has no archive', async () => {
  const log = jest.spyOn(console, 'log').mockImplementation(() => undefined)
  const store = await openCopy(at('production.backup'), at('laptop'))
  opened.push(store)
  await store.read()
  await firstValueFrom(store.state$.pipe(filter((state) => state.outbox.size === 0)))
  expect(log.mock.calls).toEqual([['No mail was sent to ann@example.org.']])
  expect(store.health().archive).toBeFalsy()
})

it('a search finds each row of its team once, by the beginnings of all its words', async () => {
  const store = await open('search')
  const save = (id: string, title: string, team = 'acme') => store.dispatch(issues.saved({ id, team, title })).result()
  const find = async (text: string, team = 'acme') =>
    (await store.query(search, { team, text }, { user: { id: 'ann', team: 'acme' } })).map(({ id }) => id)
  await Promise.all([save('a', 'Le Café, a cafeteria'), save('b', 'cafe closed'), save('c', 'cafe', 'other'), save('d', 'closed')])
  expect(await Promise.all(['CAF', 'clo café', 'tea', '?'].map((text) => find(text)))).toEqual([['a', 'b'], ['b'], [], []])
  await expect(find('cafe', 'other')).rejects.toMatchObject({ reason: { reason: 'Denied' } })
  await Promise.all(Array.from({ length: 21 }, (_, i) => save(`tea${i}`, 'tea')))
  expect(await find('tea')).toHaveLength(20)
})

it('an upload stays if its owner confirms it in time, and leaves the bucket otherwise', async () => {
  const [store, bucket] = await Promise.all([open('uploads'), serveBucket(root)])
  const { begin, confirm, cleanUp$ } = uploads(store, new AwsClient({ ...credentials, service: 's3' }), bucket.url)
  const put = async (url: string, body: string) => (await fetch(url, { method: 'PUT', body })).ok
  const [kept, left] = [await begin('ann', 3), await begin('ann', 3)]
  await expect(confirm('ann', kept.id)).rejects.toThrow('Upload the file first.')
  expect([await put(kept.url, 'too long'), await put(kept.url, 'abc'), await put(left.url, 'abc')]).toEqual([false, true, true])
  await expect(confirm('ben', kept.id)).rejects.toMatchObject({ reason: { reason: 'not yours' } })
  await confirm('ann', kept.id)
  await store.dispatch(files.begun({ id: left.id, removeAt: Date.now() }), { user: 'ann' }).result()
  await expect(confirm('ann', left.id)).rejects.toMatchObject({ reason: { reason: 'too late' } })
  expect(await firstValueFrom(cleanUp$)).toMatchObject({ _tag: 'Done', id: left.id })
  expect([...store.getState().files]).toEqual([[kept.id, { owner: 'ann', removeAt: null }]])
  expect(readdirSync(bucket.files)).toEqual([kept.id])
})

describe('as a program', () => {
  const printedBy = async (name: string, args: ReadonlyArray<string> = [], env = {}): Promise<string> =>
    (await promisify(execFile)(process.execPath, [`examples/store/${name}`, ...args], { env, timeout: 50_000 })).stdout

  it('the search finds its row', async () => {
    expect(await printedBy('search.ts')).toBe("[ { id: 'i1', title: 'Café closed' } ]\n")
  }, 60_000)

  it('the report adds up its rows', async () => {
    expect(await printedBy('report.mjs')).toBe('20000 cents\n')
  }, 60_000)

  it('the export reads a folder', async () => {
    const decrypted = directorySink(at('decrypted'), { reserveBytes: 0 })
    for (const { name } of await sink.list('', '')) await decrypted.put(name, await sink.get(name))
    await printedBy('exportToSql.ts', [at('decrypted'), history, at('program.db')])
    using db = new DatabaseSync(at('program.db'))
    expect(db.prepare('SELECT id FROM issues').all()).toEqual([{ id: 'i1' }])
  }, 60_000)

  it('the encrypted archive is restored from its latest history', async () => {
    await printedBy('encrypted.ts', [at('archive'), 'n1', at('latest')], { ARCHIVE_KEY: key.toString('hex') })
    expect(await (await open('latest')).read((state) => state.issues.has('i1'))).toBe(true)
  }, 60_000)

  it('the upload puts a file into the bucket', async () => {
    const bucket = await serveBucket(mkdtempSync(at('bucket-')))
    await writeFile(at('photo'), 'abc')
    const env = { AWS_ACCESS_KEY_ID: credentials.accessKeyId, AWS_SECRET_ACCESS_KEY: credentials.secretAccessKey }
    const id = await printedBy('uploads.ts', [bucket.url, at('photo')], env)
    expect(readFileSync(join(bucket.files, id.trim()), 'utf8')).toBe('abc')
  }, 60_000)

  it('the copy on a laptop sends no mail', async () => {
    const args = ['examples/store/laptop.ts', at('production.backup'), at('copy')]
    const child = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'ignore'], timeout: 50_000 })
    const closed = once(child, 'close')
    const printed: string[] = []
    for await (const line of createInterface(child.stdout)) {
      printed.push(line)
      if (line.startsWith('No mail')) child.kill()
    }
    await closed
    expect(printed).toContain('No mail was sent to ann@example.org.')
  }, 60_000)
})
