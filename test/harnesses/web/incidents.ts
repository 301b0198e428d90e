import { either } from 'fp-ts'
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { pathToFileURL } from 'node:url'
import { chromium } from 'playwright-core'
import { tell } from '../../../bench/report.js'
import { count, tool } from '../../../bench/tool.js'
import { seeded } from '../../../streams/testing/random.js'
import { fromNdjson } from '../../../streams/testing/trace/line.js'
import { repeated } from '../../../streams/testing/trace/recording.js'
import { run } from '../../e2e/processes.js'
import { Machines } from './machines.js'

/*
 * `npm run harness -- incidents`: things go wrong at real servers, and each incident is repeated from what the flight
 * recorders have: here in Node, and in the playground in Chromium. Progress goes to stderr, and the report to stdout.
 */

const { incidents, seed, shards } = tool(
  'incidents',
  'Repeats incidents of real servers in Node and in Chromium. Exits with 1 if one differs.',
)
  .option('--incidents <N>', 'how many', count, 100)
  .option('--seed <N>', 'decides what goes wrong', count, 1)
  .option('--shards <LIST>', 'as of `rxraft serve`; all groups have keys')
  .parse()
  .opts<{ incidents: number; seed: number; shards?: string }>()

const random = seeded(seed)
const oneOf = <A>(all: ReadonlyArray<A>): A => all[Math.floor(random() * all.length)]!

const directory = mkdtempSync(join(tmpdir(), 'rxraft-incidents-'))
const machines = new Machines(directory, shards === undefined ? [] : ['--shards', shards])
await machines.found()

const isServing = (id: string): Promise<boolean> =>
  fetch(`${machines.urlOf(id)}/healthz`, { signal: AbortSignal.timeout(1_000) }).then(
    ({ ok }) => ok,
    () => false,
  )
const allServe = async (): Promise<void> => {
  while (!(await Promise.all(machines.ids.map(isServing))).every(Boolean)) await pause(100)
}

/** One client writes all the time, to any server. */
let isOver = false
const prefixes = ['', ...(shards?.split(',') ?? [])]
const writing = async (): Promise<void> => {
  for (let i = 0; !isOver; i++) {
    const put = { method: 'PUT', body: `value ${i}`, signal: AbortSignal.timeout(1_000) }
    await fetch(`${machines.urlOf(oneOf(machines.ids))}/v1/kv/${encodeURIComponent(`${oneOf(prefixes)}${i % 100}`)}`, put).catch(() => null)
    await pause(5)
  }
}

/** What the steps around a time say when they are repeated here; the file has them. */
const repeatedHere = async (at: number, file: string): Promise<string> => {
  const data = machines.ids.map((id) => machines.dataOf(id))
  const around = ['--at', new Date(at).toISOString(), '--span-ms', '6000', '--check', '--out', file]
  const { code, stdout, stderr } = await run(['incident', ...data, ...around], { cwd: directory })
  if (code !== 0) return `rxraft incident failed: ${stdout}${stderr}`
  const lines = fromNdjson(readFileSync(file, 'utf8'))
  return either.isLeft(lines) ? lines.left.why : (repeated(lines.right) ?? 'a server has no checkpoint')
}

const pages = join(directory, 'pages')
const { bundlePages } = (await import(pathToFileURL('tools/web.js').href)) as { bundlePages: (folder: string) => Promise<unknown> }
await bundlePages(pages)
const browser = await chromium.launch({ executablePath: execFileSync('which', ['chromium'], { encoding: 'utf8' }).trim() })
const page = await browser.newPage()

const isSaidInChromium = async (verdict: string, file: string): Promise<boolean> => {
  await page.goto(pathToFileURL(join(pages, 'playground', 'index.html')).href)
  await page.getByLabel('Open a file').setInputFiles(file)
  return page
    .getByText(verdict)
    .waitFor({ timeout: 60_000 })
    .then(
      () => true,
      () => false,
    )
}

await allServe()
const client = writing()
const wrong: string[] = []
const kinds: Record<string, number> = {}
/** After a full disk, a server records nothing for a minute. So another one must have the steps. */
const silentMs = 70_000
let filled = { id: '', at: 0 }
for (let i = 1; i <= incidents; i++) {
  const [drawn, id, forMs] = [oneOf(['kill', 'pause', 'cut', 'fill'] as const), oneOf(machines.ids), 200 + Math.floor(random() * 1_300)]
  const at = Date.now()
  const deed = drawn === 'fill' && id !== filled.id && at - filled.at < silentMs ? 'kill' : drawn
  if (deed === 'fill') filled = { id, at }
  await machines[deed](id, forMs)
  await allServe()
  await pause(300)
  const file = join(directory, `${i}.ndjson`)
  const verdict = await repeatedHere(at + forMs / 2, file)
  const isSame = verdict.startsWith('All ') && (await isSaidInChromium(verdict, file))
  kinds[deed] = (kinds[deed] ?? 0) + 1
  if (!isSame) wrong.push(`${i}: ${deed} ${id} for ${forMs} ms: ${verdict}`)
  tell(`${i}: ${deed} ${id} for ${forMs} ms. ${verdict}${isSame ? '' : ' NOT THE SAME IN CHROMIUM'}`)
}
isOver = true
await client
await browser.close()
await machines.close()
if (wrong.length === 0) rmSync(directory, { recursive: true, force: true })
console.log(JSON.stringify({ incidents, seed, kinds, wrong }, null, 2))
process.exit(wrong.length === 0 ? 0 : 1)
