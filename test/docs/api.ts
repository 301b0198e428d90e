import { valueOf } from './defaults.js'
import { pages } from './pages.js'

/** A name or a member in docs/api, such as `RaftOptions.maxReads`. */
export interface ApiEntry {
  readonly name: string
  /** The prose of its doc comment, in one line. */
  readonly description: string
}

const isGenerated = (paragraph: string): boolean => /^(?:`[^`]*`$|Types: |Options: |It has \[|See \[|\*Not exported)/.test(paragraph)

const entryOf = (section: string): ApiEntry => {
  const [heading = '', ...paragraphs] = section.replaceAll(/^```[^]*?^```/gm, '').split(/\n{2,}/)
  const prose = paragraphs.filter((paragraph) => !isGenerated(paragraph))
  return { name: heading.replace(/ \(.*/, ''), description: prose.join(' ').replaceAll(/\s+/g, ' ').trim() }
}

export const apiEntries = (): ReadonlyArray<ApiEntry> =>
  pages()
    .filter(({ path }) => path.startsWith('docs/api/') && path !== 'docs/api/metrics.md')
    .flatMap(({ text }) => text.split(/^#{2,3} /m).slice(1))
    .map(entryOf)

/** The defaults that the members of a type state, as far as they are numbers, true or false: "Default 4 MiB." */
export const statedDefaultsOf = (type: string): Readonly<Record<string, number | boolean>> =>
  Object.fromEntries(
    apiEntries()
      .filter(({ name }) => name.startsWith(`${type}.`))
      .flatMap(({ name, description }) => {
        const [, text = ''] = /\bDefault:? `?(true|false|[\d,.]*\d(?: [KMG]iB)?)/.exec(description) ?? []
        const value = valueOf(text)
        return value === null ? [] : [[name.slice(type.length + 1), value] as const]
      }),
  )
