import { copyFileSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import MarkdownIt from 'markdown-it'
import { anchorOf } from '../packedFiles.js'
import { sectionsOf } from './sections.js'
import { style } from './style.js'

/** `docs/README.md` becomes `docs/index.html`, and `docs/cli.md` `docs/cli.html`. */
const addressOf = (page) => page.replace(/(^|\/)README\.md$/, '$1index.html').replace(/\.md$/, '.html')

const markdown = new MarkdownIt({ html: true })

/** Headings get the anchors that they have on GitHub, and links to pages lead to their new addresses. */
const htmlOf = (text) => {
  const tokens = markdown.parse(text, {})
  const seen = new Map()
  for (const [i, token] of tokens.entries()) {
    if (token.type === 'heading_open') {
      const anchor = anchorOf(tokens[i + 1].children.map(({ content }) => content).join(''))
      const times = seen.get(anchor) ?? 0
      seen.set(anchor, times + 1)
      token.attrSet('id', times === 0 ? anchor : `${anchor}-${times}`)
    }
    for (const child of token.children ?? []) {
      const target = child.attrGet('href')
      if (child.type !== 'link_open' || /^[a-z]+:/.test(target)) continue
      const [file, ...place] = target.split('#')
      child.attrSet('href', [addressOf(file), ...place].join('#'))
    }
  }
  // A keyboard can scroll only what it can reach.
  return markdown.renderer.render(tokens, markdown.options, {}).replaceAll('<pre>', '<pre tabindex="0">')
}

/** The menu of every page: parts of the site by their folders. */
const menuOf = (address, parts) => {
  const entries = {
    'index.html': 'rxraft',
    'docs/index.html': 'Manual',
    'docs/raft-in-marbles.html': 'Raft in marbles',
    'docs/inside/index.html': 'Inside',
    ...Object.fromEntries(Object.entries(parts).map(([folder, name]) => [`${folder}/index.html`, name])),
  }
  return Object.entries(entries)
    .map(([to, name]) => `<a href="${relative(dirname(address), to)}"${to === address ? ' aria-current="page"' : ''}>${name}</a>`)
    .join('\n')
}

/** What search engines show below the title. */
const firstSentences = (text) => {
  const paragraph = text.split('\n\n').find((part) => /^[\p{L}`]/u.test(part)) ?? ''
  return paragraph
    .replace(/\]\([^)]*\)/g, '')
    .replace(/[[`*]/g, '')
    .replace(/\s+/g, ' ')
    .slice(0, 300)
}

const pageOf = (address, text, parts) => {
  const title = markdown.utils.escapeHtml((/^# (.*)$/m.exec(text)?.[1] ?? 'rxraft').replaceAll('`', ''))
  return `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width">
<title>${title} · rxraft</title>
<meta name="description" content="${markdown.utils.escapeHtml(firstSentences(text))}">
<link rel="stylesheet" href="${relative(dirname(address), 'style.css')}">
<script type="module" src="${relative(dirname(address), 'search.js')}"></script>
<nav aria-label="Site">
${menuOf(address, parts)}
</nav>
<main>
${htmlOf(text)}</main>
</html>
`
}

/** Writes the pages at the root, in docs and in marbles, and the files beside them. Returns the number of pages. */
export const writePages = (root, to, parts) => {
  const docs = readdirSync(join(root, 'docs'), { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => relative(root, join(entry.parentPath, entry.name)))
  const atRoot = readdirSync(root).filter((name) => name.endsWith('.md'))
  const files = [...atRoot, ...docs, 'marbles/vocabulary.md', 'streams/README.md']
  for (const file of files) {
    const address = join(to, addressOf(file))
    mkdirSync(dirname(address), { recursive: true })
    if (file.endsWith('.md')) writeFileSync(address, pageOf(addressOf(file), readFileSync(join(root, file), 'utf8'), parts))
    else copyFileSync(join(root, file), address)
  }
  writeFileSync(join(to, 'style.css'), style)
  copyFileSync(join(root, 'tools/site/search.js'), join(to, 'search.js'))
  const sections = files
    .filter((file) => file.endsWith('.md'))
    .flatMap((file) => sectionsOf(addressOf(file), readFileSync(join(root, file), 'utf8')))
  writeFileSync(join(to, 'search.json'), JSON.stringify(sections))
  return files.filter((file) => file.endsWith('.md')).length
}
