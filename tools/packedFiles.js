/** Checks the files of an installed package: the links and examples of its pages, and that it has no sources. */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'

const filesIn = (folder, ending) =>
  readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith(ending) && !name.includes('node_modules'))
    .map((name) => join(folder, name))

/** `[text](target)` outside of code blocks and of quoted code. */
export const linksIn = (page) => [...page.replace(/```[\s\S]*?```|`[^`\n]*`/g, '').matchAll(/\]\(([^)\s]+)\)/g)].map(([, target]) => target)
/** The anchor that GitHub makes from a heading. */
export const anchorOf = (heading) =>
  heading
    .toLowerCase()
    .replace(/[^\p{L}\p{N}\s_-]/gu, '')
    .trim()
    .replace(/\s/g, '-')
const anchorsIn = (page) => [...page.replace(/```[\s\S]*?```/g, '').matchAll(/^#+ (.*)$/gm)].map(([, heading]) => anchorOf(heading))

/** `page → target` for each relative link to a missing file or a missing heading. */
export const brokenLinks = (folder) => {
  const texts = new Map(filesIn(folder, '.md').map((path) => [path, readFileSync(path, 'utf8')]))
  const anchors = new Map([...texts].map(([path, text]) => [path, new Set(anchorsIn(text))]))
  return [...texts].flatMap(([path, text]) =>
    linksIn(text)
      .filter((target) => !/^[a-z]+:/.test(target))
      .filter((target) => {
        const [file, anchor] = target.split('#')
        const to = file === '' ? path : join(dirname(path), file)
        if (!existsSync(to)) return true
        return anchor !== undefined && to.endsWith('.md') && !anchors.get(to)?.has(anchor)
      })
      .map((target) => `${relative(folder, path)} → ${target}`),
  )
}

/** The pages of the API reference that are missing. Each entry point has one. */
export const missingApiPages = (folder) =>
  Object.keys(JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')).exports)
    .filter((entry) => /^\.(?:\/\w+)?$/.test(entry))
    .map((entry) => `docs/api/${entry.slice('./'.length) || 'rxraft'}.md`)
    .filter((page) => !existsSync(join(folder, page)))

/** `page → path` for each example that a page names, and that is missing. The changelog may name former ones. */
export const missingExamples = (folder) =>
  [join(folder, 'README.md'), ...filesIn(join(folder, 'docs'), '.md')].flatMap((path) =>
    (readFileSync(path, 'utf8').match(/\bexamples\/[\w./-]*\w/g) ?? [])
      .filter((example) => !existsSync(join(folder, example)))
      .map((example) => `${relative(folder, path)} → ${example}`),
  )

/** The sources of the library, the maps, and the files that name a map. Only the examples are TypeScript. */
export const sourcesAndMaps = (folder) => {
  const namesMap = (path) => /^\/\/# sourceMappingURL=/m.test(readFileSync(path, 'utf8'))
  const sources = filesIn(folder, '.ts').filter((path) => !path.endsWith('.d.ts') && !path.startsWith(join(folder, 'examples')))
  const built = ['.js', '.cjs', '.d.ts'].flatMap((ending) => filesIn(folder, ending))
  return [...sources, ...filesIn(folder, '.map'), ...built.filter(namesMap)].map((path) => relative(folder, path))
}
