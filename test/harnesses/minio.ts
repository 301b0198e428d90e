import assert from 'node:assert/strict'
import { execFile, spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { promisify } from 'node:util'
import { AwsClient } from 'aws4fetch'
import { lastValueFrom } from 'rxjs'
import { tool } from '../../bench/tool.js'
import { type ArchiveSink, listHistories, openArchive, openStore, s3Sink } from '../../streams/node.js'
import { checksumHeaderOf } from '../../streams/products/store/archive/transfer.js'
import { slice } from '../../streams/store.js'
import { credentials } from '../e2e/bucket.js'
import { freePorts, Running } from '../e2e/processes.js'

const { minio } = tool('minio', 'Runs an archive against MinIO on loopback, in a plain bucket and in one with Object Lock.')
  .option('--minio <PATH>', "the program, such as that of conda-forge's minio-server", 'minio')
  .parse()
  .opts<{ minio: string }>()

const root = mkdtempSync(join(tmpdir(), 'rxraft-minio-'))
const address = `127.0.0.1:${(await freePorts(1)).join()}`
const region = 'garden'
const keys = { AWS_ACCESS_KEY_ID: credentials.accessKeyId, AWS_SECRET_ACCESS_KEY: credentials.secretAccessKey, AWS_REGION: region }
process.env['AWS_REGION'] = region
const admin = new AwsClient({ ...credentials, service: 's3', region })

const configure = async (url: string, xml: string, headers = {}): Promise<void> => {
  const response = await admin.fetch(url, {
    method: 'PUT',
    body: xml,
    headers: { ...headers, ...(await checksumHeaderOf(Buffer.from(xml))) },
  })
  assert.ok(response.ok, await response.text())
}

const checkCalls = async (sink: ArchiveSink): Promise<void> => {
  const large = randomBytes(20_000_000)
  await sink.put('large', large)
  assert.ok(large.equals(await sink.get('large')))
  await sink.delete('large')
  await sink.delete('large')
  await assert.rejects(sink.get('large'), /NoSuchKey/)
  for (let number = 1_000; number < 2_100; number++) await sink.put(`many/${number}`, Uint8Array.of(1))
  assert.equal((await sink.list('many/', 'many/1049')).length, 1_050)
  assert.deepEqual(await sink.list('many/', 'many/1049', { limit: 1 }), [{ name: 'many/1050', bytes: 1 }])
}

/** Writes until the first chain has expired, and verifies meanwhile. */
const checkStore = async (url: string, data: string): Promise<void> => {
  const sink = s3Sink({ url, credentials })
  const counter = slice({ name: 'counter', initial: 0, reducers: (reducer) => ({ raised: reducer((sum) => sum + 1) }) })
  const store = await openStore({
    id: 'n1',
    peers: 'local',
    data,
    slices: { counter },
    archive: { sink, everyMs: 100, keepMs: 2_000 },
    log: null,
  })
  let sum = 0
  try {
    for (; ((await listHistories(sink))[0]?.ranges[0]?.first.index ?? 0) < 10; sum++) {
      assert.ok(sum < 600, `Nothing expires: ${store.health().archive?.problem}`)
      await Promise.all([store.dispatch(counter.raised()).result(), pause(100)])
    }
    await promisify(execFile)(process.execPath, ['bin/rxraft.js', 'archive', 'verify', url], { env: keys })
  } finally {
    await lastValueFrom(store.close())
  }
  assert.equal((await (await openArchive(sink)).stateAt({ latest: true })).state['counter'], sum)
}

const lock =
  '<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled>' +
  '<Rule><DefaultRetention><Mode>COMPLIANCE</Mode><Days>1</Days></DefaultRetention></Rule></ObjectLockConfiguration>'

const env = {
  PATH: process.env['PATH'],
  HOME: root,
  MINIO_ROOT_USER: credentials.accessKeyId,
  MINIO_ROOT_PASSWORD: credentials.secretAccessKey,
  MINIO_SITE_REGION: region,
  MINIO_BROWSER: 'off',
  MINIO_UPDATE: 'off',
}
const server = new Running(spawn(minio, ['server', '--address', address, join(root, 'buckets')], { env }))
try {
  await server.says(/API: http/)
  for (const name of ['plain', 'locked']) {
    const url = `http://${address}/${name}`
    await configure(url, '', { 'x-amz-bucket-object-lock-enabled': String(name === 'locked') })
    if (name === 'locked') await configure(`${url}?object-lock`, lock)
    await checkCalls(s3Sink({ url: `${url}/R&D + more`, credentials }))
    await checkStore(`${url}/app`, join(root, name))
    console.log(`The ${name} bucket works.`)
  }
} finally {
  await server.kill('SIGKILL')
  rmSync(root, { recursive: true })
}
