import { fork } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { maxTermStep } from '../../../../src/raft/ids.js'
import { count, tool } from '../../../../bench/tool.js'
import { defaultTuning } from '../../../../streams/server/options/options.js'
import { freePorts, killAll, run, Running } from '../../../e2e/processes.js'
import { openPages } from './pages.js'

const { rows, snapshots } = tool(
  'timeouts',
  'Loads three replicas with default options, an archive and pages. Run it alone. Exits with 1 after an election.',
)
  .option('--rows <N>', 'the size of the table, with 500 bytes in each row', count, 150_000)
  .option('--snapshots <N>', 'the number of snapshots of the full table at each replica', count, 3)
  .parse()
  .opts<{ rows: number; snapshots: number }>()

interface Report extends Record<'term' | 'snapshots' | 'writtenRows', number> {
  readonly id: string
  readonly role: string
  readonly isReady: boolean
  readonly isArchived: boolean
  /** The most processor time that one turn of the event loop has taken. */
  readonly longestWorkMs: number
}

const root = mkdtempSync(join(tmpdir(), 'rxraft-timeouts-'))
const ids = ['n1', 'n2', 'n3']
const ports = await freePorts(7)
const peers = ids.map((id, at) => `${id}=127.0.0.1:${ports[at]}`).join()
const urls = ids.map((_, at) => `ws://127.0.0.1:${ports[at + 3]}`)
const pages = await openPages(ports[6]!, urls)
const replicas = new Map<string, Running>()

const start = async (id: string, archive?: string): Promise<void> => {
  const at = ids.indexOf(id)
  const serving = { port: ports[at + 3], corsOrigins: [`http://127.0.0.1:${ports[6]}`] }
  const options = { id, peers, data: join(root, id), archive, rows, firstRow: Math.floor((at * rows) / 3), ...serving }
  const replica = new Running(fork('test/harnesses/web/timeouts/replica.mjs', [JSON.stringify(options)], { silent: true }))
  replica.child.stderr?.pipe(process.stderr)
  await replica.says(/^started/)
  replicas.set(id, replica)
}

const ask = ({ child, exited }: Running): Promise<Report> =>
  new Promise((resolve, reject) => {
    child.once('message', resolve).send('report', () => undefined)
    void exited.then(() => reject(new Error('A replica has ended.')))
  })

/** This limit only ends a hang. */
const limitMs = 600_000

/** Repeats some work until each running replica has reached a goal. */
const until = async (isDone: (report: Report) => boolean, work = pages.visit): Promise<ReadonlyArray<Report>> => {
  for (const deadline = Date.now() + limitMs; ; await Promise.all([work(), pause(1_000)])) {
    const reports = await Promise.all([...replicas.values()].map(ask))
    if (reports.every(isDone)) return reports
    if (Date.now() > deadline) throw new Error(`The replicas are stuck: ${JSON.stringify(reports)}`)
  }
}

const termOf = (reports: ReadonlyArray<Report>): number => Math.max(...reports.map(({ term }) => term))

/** Starts all replicas anew, and resolves with the term of their first leader. */
const startAll = async (archive?: string): Promise<number> => {
  await killAll()
  await Promise.all(ids.map((id) => start(id, archive)))
  const hasWritten = ({ writtenRows }: Report): boolean => writtenRows > 0
  return termOf(await until(hasWritten, () => Promise.resolve()))
}

/** A turn as long as an election timeout is a fault also at a follower, because that replica could have led. */
const judge = (phase: string, firstTerm: number, reports: ReadonlyArray<Report>): void => {
  // Each election adds a random step, so there were at least so many.
  const elections = Math.ceil((termOf(reports) - firstTerm) / maxTermStep)
  const workMs = Math.max(...reports.map(({ longestWorkMs }) => longestWorkMs))
  console.log(`${phase}: ${elections} elections since the start, and at most ${workMs} ms of processor time in a turn.`)
  console.table(reports)
  if (elections > 0 || workMs >= defaultTuning.electionTimeoutMs.min) process.exitCode = 1
}

try {
  judge('The table is filled', await startAll(), await until(({ writtenRows }) => writtenRows >= rows / 3))

  // The archive begins only now, so that its base has the full table.
  const archive = join(root, 'archive')
  const term = await startAll(archive)
  const loaded = await until((report) => report.snapshots >= snapshots && report.isArchived)
  judge('Snapshots and an archive', term, loaded)

  const { id } = loaded.find(({ role }) => role === 'Follower')!
  await replicas.get(id)!.kill('SIGKILL')
  rmSync(join(root, id), { recursive: true })
  await start(id, archive)
  await until(({ isReady }) => isReady)
  const backup = await run(['backup', 'store.backup', '--replicas', peers], { cwd: root })
  if (backup.code !== 0) throw new Error(backup.stderr)
  judge('A lost disk and a backup', term, await until(({ isReady }) => isReady))
} finally {
  await killAll()
  await pages.close()
  rmSync(root, { recursive: true })
}
