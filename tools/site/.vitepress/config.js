import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { built, root, site, source } from '../folders.js'
import { markdown } from '../markdown.js'
import { search } from '../search.js'
import { sidebarOf } from '../sidebar.js'

const contentsOf = (folder) => sidebarOf(readFileSync(join(source, folder, 'index.md'), 'utf8'), folder)

export default {
  title: 'rxraft',
  description: JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')).description,
  head: [['link', { rel: 'icon', href: 'data:,' }]],
  base: './',
  srcDir: source,
  outDir: built,
  cacheDir: join(site, 'cache'),
  // `brokenLinks` checks them in the built site, and also those to headings.
  ignoreDeadLinks: true,
  markdown,
  vite: { build: { chunkSizeWarningLimit: 4_000 } },
  themeConfig: {
    nav: [
      { text: 'Manual', link: '/docs/', activeMatch: '^/(?!docs/(inside|api)/)(docs|marbles|examples)/' },
      { text: 'API', link: '/docs/api/', activeMatch: '^/docs/api/' },
      { text: 'Playground', link: '/playground/index.html', target: '_self' },
      { text: 'Inside', link: '/docs/inside/', activeMatch: '^/docs/inside/' },
      { text: 'Changelog', link: '/CHANGELOG' },
    ],
    sidebar: {
      '/': contentsOf('docs'),
      '/docs/kv/': contentsOf('docs/kv'),
      '/docs/inside/': contentsOf('docs/inside'),
      '/docs/api/': contentsOf('docs/api'),
    },
    outline: [2, 3],
    search,
  },
}
