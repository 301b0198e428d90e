import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { build } from 'esbuild'
import { chromium } from 'playwright-core'

export interface Pages {
  /** Loads each page anew, which then receives its view and makes ten edits. */
  readonly visit: () => Promise<unknown>
  readonly close: () => Promise<void>
}

/** Opens a tab of Chromium for each replica. Its HTML comes from `port`. */
export const openPages = async (port: number, urls: ReadonlyArray<string>): Promise<Pages> => {
  const { outputFiles } = await build({ entryPoints: ['test/harnesses/web/timeouts/page.mjs'], bundle: true, write: false })
  const html = `<!doctype html><script>${outputFiles[0]!.text}</script>`
  const server = createServer((_, response) => response.end(html))
  await once(server.listen(port, '127.0.0.1'), 'listening')
  const executablePath = execFileSync('which', ['chromium'], { encoding: 'utf8' }).trim()
  const browser = await chromium.launch({ executablePath })
  const tabs = await Promise.all(urls.map(() => browser.newPage()))
  return {
    visit: () =>
      Promise.all(
        tabs.map(async (tab, team) => {
          await tab.goto(`http://127.0.0.1:${port}`)
          await tab.evaluate(`visit(${JSON.stringify([...urls.slice(team), ...urls.slice(0, team)])}, ${team}, 10)`)
        }),
      ),
    close: async () => {
      await browser.close()
      server.close()
    },
  }
}
