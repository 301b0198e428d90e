import { execFile, fork } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, existsSync, fsyncSync, linkSync, mkdirSync, mkdtempSync, openSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { promisify } from 'node:util'
import { atOnce } from '../../../src/timeSlices.js'
import { parseName } from '../../../src/products/store/archive/names.js'
import type { WriterSettings } from '../../../src/products/store/archive/writerState.js'
import { emptyReplica } from '../../../src/products/store/log/replica.js'
import { type ArchiveHealth, openArchive, restoreReplica } from '../../../streams/node.js'
import { memorySink } from '../../../streams/products/store/archive/memorySink.js'
import { packBase } from '../../../streams/products/store/archive/objects.js'
import { credentials } from '../../e2e/bucket.js'
import { freePorts, killEach, Running } from '../../e2e/processes.js'
import { serveMockBucket } from '../../products/store/archive/mockBucket.js'
import { filler, steadyNames } from '../../products/store/archive/sortedObjects.js'

export interface OldArchive extends WriterSettings {
  readonly sink: 'directory' | 'bucket'
  readonly objects: number
  /** The number of segments that have expired: fewer than a thousand, or whole thousands. */
  readonly expiredSegments: number
  /** Each replica dispatches a command this often. */
  readonly writeEveryMs: number
  /** The heap is six times this `maxStateBytes`, as advised. The default gives half of the least advised heap. */
  readonly stateMiB?: number
  readonly onPhase?: (phase: string) => void
}

type Report = ArchiveHealth & Record<'term' | 'delayMs' | 'heapBytes', number>

/** Makes a replica whose log begins after the made-up entries. */
const restoreAt = async (appliedIndex: number, data: string): Promise<void> => {
  const replica = { ...emptyReplica({ initial: { counter: 0 } }), appliedIndex, version: 1, logFormat: 5 }
  const base = atOnce(packBase(replica, { cluster: 'rxraft', history: 'h', term: 1, checksum: null, timeMs: 0 }))
  const archive = await openArchive(memorySink(new Map([[base.object.name, base.data]])))
  await restoreReplica(archive.backup({ latest: true }), { id: 'n1', data })
}

/** Most files are hard links, which take no space. */
const fillDirectory = (place: string, history: string, names: ReadonlyArray<string>): void => {
  mkdirSync(join(place, history, 'log'), { recursive: true })
  for (const [at, name] of names.entries()) {
    if (at % 1_000 === 0) writeFileSync(join(place, name), filler)
    else linkSync(join(place, names[at - (at % 1_000)]!), join(place, name))
  }
  // Otherwise the first syncs of the replicas' logs would wait for all these names.
  const folder = openSync(join(place, history, 'log'), 'r')
  fsyncSync(folder)
  closeSync(folder)
}

const ask = async ({ child, exited }: Running): Promise<Report> => {
  child.send('report', () => undefined)
  const answer = await Promise.race([once(child, 'message'), exited])
  if ('stderr' in answer) throw new Error(`A replica has ended.\n${answer.stderr}`)
  return answer[0] as Report
}

/** Returns all reports until the condition holds. */
const watch = async (replicas: ReadonlyArray<Running>, isDone: () => boolean): Promise<ReadonlyArray<Report>> => {
  const reports: Report[] = []
  for (let polls = 0; polls < 3_000; polls++) {
    const latest = await Promise.all(replicas.map(ask))
    reports.push(...latest)
    if (isDone() && latest.every(({ position, problem }) => position !== null && problem === null)) return reports
    await pause(200)
  }
  throw new Error(`The archive is stuck: ${JSON.stringify(reports.at(-1))}`)
}

const timeCommand = async (...args: ReadonlyArray<string>): Promise<number> => {
  const begunAt = performance.now()
  const env = { AWS_ACCESS_KEY_ID: credentials.accessKeyId, AWS_SECRET_ACCESS_KEY: credentials.secretAccessKey }
  await promisify(execFile)(process.execPath, ['bin/rxraft.js', 'archive', ...args], { env })
  return Math.round(performance.now() - begunAt)
}

/** Three real replicas start on a large archive, and expire its oldest chains under load. Then the command reads it. */
export const runOldArchive = async ({ sink, objects, expiredSegments, writeEveryMs, stateMiB = 8, onPhase, ...archive }: OldArchive) => {
  const execArgv = [`--max-old-space-size=${6 * stateMiB}`, '--max-semi-space-size=8']
  const root = mkdtempSync(join(tmpdir(), 'rxraft-old-archive-'))
  const bucket = await serveMockBucket()
  const place = sink === 'bucket' ? bucket.url : join(root, 'archive')
  const has = (name: string): boolean => (sink === 'bucket' ? bucket.objects.has(name) : existsSync(join(place, name)))
  const peers = (await freePorts(3)).map((port, at) => `n${at + 1}=127.0.0.1:${port}`).join()
  const options = { place, credentials, archive, writeEveryMs, peers, secret: '0123456789abcdef'.repeat(4), maxStateBytes: stateMiB << 20 }
  let replicas: ReadonlyArray<Running> = []
  const start = (): Promise<unknown> => {
    replicas = ['n1', 'n2', 'n3'].map(
      (id) =>
        new Running(
          fork('test/harnesses/oldArchive/replica.mjs', [JSON.stringify({ ...options, id, data: join(root, id) })], {
            execArgv,
            silent: true,
          }),
        ),
    )
    return Promise.all(replicas.map((replica) => replica.says(/^ready/)))
  }
  try {
    await restoreAt(objects, join(root, 'n1'))
    await start()
    const history = (await watch(replicas, () => true)).at(-1)!.history!
    await killEach(replicas)

    onPhase?.('filling the archive')
    const keptIndex = expiredSegments + 1
    const now = Date.now()
    const names = [
      ...steadyNames(
        history,
        objects - 1,
        (index) => (index <= keptIndex ? now - 2 * archive.keepMs : now),
        Math.min(1_000, expiredSegments),
      ),
    ]
    const expired = names.findIndex((name) => parseName(name)!.index === keptIndex) + 1
    if (sink === 'bucket') bucket.objects.fill(names)
    else fillDirectory(place, history, names)

    await start()
    onPhase?.('waiting for retention')
    const waiting = await watch(replicas, () => !has(names[0]!))
    onPhase?.('deleting')
    const expiredNames = names.slice(0, expired)
    const reports = [...waiting, ...(await watch(replicas, () => expiredNames.findLast(has) === undefined))]
    await killEach(replicas)
    onPhase?.('checking and reading the archive')
    const most = (figure: 'term' | 'delayMs' | 'heapBytes' | 'lagMs'): number =>
      Math.round(Math.max(...reports.map((report) => report[figure])))
    return {
      expired,
      wronglyKeptOrDeleted: names.filter((name, at) => has(name) === at < expired).length,
      elections: most('term') - reports[0]!.term,
      longestDelayMs: most('delayMs'),
      longestLagMs: most('lagMs'),
      heapMiB: most('heapBytes') >> 20,
      listMs: await timeCommand('list', place),
      latestMs: await timeCommand('backup', place, join(root, 'latest.backup'), '--latest'),
    }
  } finally {
    await killEach(replicas)
    onPhase?.('cleaning up')
    bucket.close()
    rmSync(root, { recursive: true })
  }
}
