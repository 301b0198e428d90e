/**
 * Bundles the pages of `web/`. Each folder with a `main.tsx` is a page: `index.html`, `main.tsx` and `main.css` become
 * `index.html`, `main.js` and `main.css`, and ask for nothing else.
 */
import { copyFileSync, existsSync, readdirSync } from 'node:fs'
import { build } from 'esbuild'
import { writeLicences } from './licences.js'

const pages = () => readdirSync('web').filter((name) => existsSync(`web/${name}/main.tsx`))

export const bundlePage = async (name, to) => {
  const { metafile } = await build({
    entryPoints: [`web/${name}/main.tsx`, `web/${name}/main.css`],
    outdir: to,
    bundle: true,
    minify: true,
    // Not `esm`: browsers load no module from a file that was opened without a server.
    format: 'iife',
    platform: 'browser',
    target: 'es2022',
    conditions: ['es2015', 'module'], // RxJS with native classes is smaller.
    tsconfig: 'web/tsconfig.json',
    metafile: true,
    logLevel: 'warning',
  })
  copyFileSync(`web/${name}/index.html`, `${to}/index.html`)
  writeLicences(to, metafile)
}

/** Writes each page into its own folder inside of `folder`. */
export const bundlePages = (folder) => Promise.all(pages().map((name) => bundlePage(name, `${folder}/${name}`)))
