import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { type Browser, chromium } from 'playwright-core'
import { tool } from '../../../bench/tool.js'
import { chat } from './chat.js'
import { dashboard } from './dashboard.js'
import { looks } from './looks.js'
import { pictureOfStore, pictures } from './pictures.js'
import { playground } from './playground.js'
import type { Check, Site } from './site.js'
import { speedOf } from './speed.js'
import { store } from './store/checks.js'
import { todos } from './todos.js'

/* `npm run harness -- web` builds the pages, opens them in Chromium, and does what a reader does. */

const sites: ReadonlyArray<Site> = [playground, dashboard, store, chat, todos]

const program = tool('web', 'Opens the pages in Chromium and does what a reader does. Exits with 1 if something is wrong.')
  .argument('[part...]', 'only checks whose names have one of these parts')
  .option('--shots <FOLDER>', 'put a picture of each page on each screen there')
  .option('--pictures', 'only make the pictures of the store, the dashboard and the playground in docs/ anew')
  .option('--speed', 'only tell how fast the playground is')
  .option('--json', 'the result as one line of JSON, last, on stdout')
  .parse()
const {
  json,
  speed = false,
  pictures: draws = false,
  shots = null,
} = program.opts<{ json?: true; speed?: true; pictures?: true; shots?: string }>()
const isNamed = (name: string): boolean => program.args.length === 0 || program.args.some((part) => name.includes(part))
const isChosen = ({ name }: Check): boolean => !speed && !draws && isNamed(name)

/** Runs a check on a page of its own. An error in a page is a failure too. Null if nothing is wrong. */
const wrongIn = async (browser: Browser, url: string, { options, check }: Check): Promise<string | null> => {
  const context = await browser.newContext(options)
  const errors: string[] = []
  context.on('weberror', (thrown) => errors.push(thrown.error().message))
  const page = await context.newPage()
  try {
    await check(page, url)
  } catch (error) {
    errors.push(error instanceof Error ? error.message : String(error))
  }
  await context.close()
  return errors.length === 0 ? null : errors.join('\n')
}

const { default: build } = (await import(pathToFileURL('tools/buildOnce.js').href)) as { default: () => void }
build()
const folder = mkdtempSync(join(tmpdir(), 'rxraft-web-'))
const { bundlePages } = (await import(pathToFileURL('tools/web.js').href)) as { bundlePages: (folder: string) => Promise<unknown> }
await bundlePages(folder)
const browser = await chromium.launch({ executablePath: execFileSync('which', ['chromium'], { encoding: 'utf8' }).trim() })
let count = 0
let failed = 0
for (const { name, open, checks } of sites) {
  const built = join(folder, name)
  const chosen = [...looks(name, built, shots), ...checks].filter(isChosen)
  const isTimed = speed && name === 'playground'
  if (chosen.length === 0 && !isTimed) continue
  const { url, close } = await open(built, shots)
  for (const check of chosen) {
    const wrong = await wrongIn(browser, url, check)
    count++
    if (wrong !== null) failed++
    console.error(wrong === null ? `✓ ${check.name}` : `✗ ${check.name}\n${wrong}`)
  }
  if (isTimed) console.log(await speedOf(browser, url))
  await close()
}
if (draws && isNamed('store')) await pictureOfStore(browser)
if (draws && isNamed('dashboard playground')) await pictures(browser, pathToFileURL(join(folder, 'playground', 'index.html')).href)
await browser.close()
rmSync(folder, { recursive: true })
console.error(`${count} checks, ${failed} failed`)
if (json === true) console.log(JSON.stringify({ checks: count, failed }))
// A part that names no check must not pass as a success.
process.exitCode = failed === 0 && (count > 0 || draws || speed) ? 0 : 1
