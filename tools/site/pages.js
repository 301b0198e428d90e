/** Collects the pages of the site from the repository. */
import { cpSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join, posix } from 'node:path'
import { linksIn } from '../packedFiles.js'
import { bundlePage } from '../web.js'

/** A folder's page is `README.md` on GitHub, and `index.md` for VitePress. */
const nameOnSite = (path) => path.replace(/(^|\/)README\.md(?=#|$)/, '$1index.md')

/** Replaces each match of `pattern` in Markdown, except in code. */
export const replaceInProse = (text, pattern, replace) =>
  text.replace(new RegExp(`(\`\`\`[^]*?\`\`\`|\`[^\`\\n]*\`)|${pattern.source}`, 'g'), (match, code) => code ?? replace(match))

/** Copies the pages `first` to `to`, and all that their links reach. Pictures and other files go to `to/public`. */
export const copyPages = (root, first, to) => {
  const reached = new Set(first)
  for (const path of reached) {
    if (!path.endsWith('.md')) {
      cpSync(join(root, path), join(to, 'public', path))
      continue
    }
    const text = readFileSync(join(root, path), 'utf8')
    for (const target of linksIn(text)) {
      const file = posix.join(posix.dirname(path), target.replace(/#.*/, ''))
      if (!file.startsWith('../') && statSync(join(root, file), { throwIfNoEntry: false })?.isFile()) reached.add(file)
    }
    mkdirSync(join(to, posix.dirname(path)), { recursive: true })
    const withNewNames = replaceInProse(text, /(?<=\]\()[^):\s]+(?=\))/, nameOnSite)
    writeFileSync(join(to, nameOnSite(path)), withNewNames)
  }
}

/** The playground links to the manual only if the added link says where that is. */
export const writePlayground = async (to) => {
  await bundlePage('playground', to)
  const index = join(to, 'index.html')
  writeFileSync(index, readFileSync(index, 'utf8').replace('</head>', '<link rel="help" href="../docs/raft-in-marbles.html" /></head>'))
}
