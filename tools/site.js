/**
 * `npm run harness -- site` builds site/: every page of the documentation, the API reference in site/api, and the playground, if
 * there is one in dist/web. Then it checks each link between them. `--pages FOLDER` builds only the pages, there.
 */
import { execFileSync } from 'node:child_process'
import { cpSync, existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { brokenLinks } from './site/links.js'
import { writePages } from './site/pages.js'

const root = fileURLToPath(new URL('..', import.meta.url))
const playground = join(root, 'dist/web/playground')
const [flag, folder] = process.argv.slice(2)
const isWhole = flag !== '--pages'
const to = isWhole ? join(root, 'site') : folder

/** It links to the documentation only where this link says that its pages are built. */
const copyPlayground = () => {
  cpSync(playground, join(to, 'playground'), { recursive: true })
  const index = join(to, 'playground/index.html')
  writeFileSync(index, readFileSync(index, 'utf8').replace('</head>', '<link rel="help" href="../docs/playground.html" /></head>'))
}

rmSync(to, { recursive: true, force: true })
const parts = isWhole ? { api: 'API', ...(existsSync(playground) && { playground: 'Playground' }) } : {}
const pages = writePages(root, to, parts)
if (isWhole) {
  execFileSync('node_modules/.bin/typedoc', ['--logLevel', 'Warn', '--out', join(to, 'api')], { cwd: root, stdio: 'inherit' })
  if ('playground' in parts) copyPlayground()
}
const broken = brokenLinks(to)
for (const link of broken) console.error(link)
console.log(`${pages} pages in ${to}, ${broken.length} broken links`)
process.exitCode = broken.length === 0 ? 0 : 1
