/**
 * Builds the site into site/html with VitePress: the README and all pages that it leads to, the API reference, and the
 * playground. A broken link fails the build. `--serve` then serves the site, and `--check` tries it in Chromium.
 */
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { context } from 'esbuild'
import { build } from 'vitepress'
import { built, root, site, source } from './site/folders.js'
import { checkInBrowser } from './site/inBrowser.js'
import { brokenLinks } from './site/links.js'
import { copyPages, writePlayground } from './site/pages.js'

const { values } = parseArgs({ options: { serve: { type: 'boolean' }, check: { type: 'boolean' } } })

rmSync(site, { recursive: true, force: true })
copyPages(root, ['README.md', 'CONTRIBUTING.md', 'SECURITY.md', 'docs/api/README.md'], source)
await writePlayground(join(source, 'public/playground'))
await build(join(root, 'tools/site'))

const broken = brokenLinks(built)
for (const link of broken) console.error(link)
console.log(`The site is in ${built}, with ${broken.length} broken links.`)
if (broken.length > 0) process.exit(1)

if (values.serve || values.check) {
  const server = await context({ logLevel: 'warning' })
  const { port } = await server.serve({ servedir: built, host: '127.0.0.1' })
  const origin = `http://127.0.0.1:${port}`
  if (values.check) await checkInBrowser(origin)
  if (values.serve) console.log(`Open ${origin} in a browser. Ctrl+C stops the server.`)
  else await server.dispose()
}
