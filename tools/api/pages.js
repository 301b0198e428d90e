/** Writes the items as pages of Markdown. */
import ts from 'typescript'
import { anchorOf } from '../packedFiles.js'
import { codeBlock, descriptionIn, markdownOf } from './comments.js'

const byName = (a, b) => a.name.localeCompare(b.name, 'en')
const isInLowerCase = ({ name }) => /(?:^|\.)[a-z]\w*$/.test(name)
const entryOf = (page) => (page === 'rxraft' ? page : `rxraft/${page}`)
const paragraphs = (parts) => `${parts.flat(Infinity).filter(Boolean).join('\n\n')}\n`

/** An unexported type only links to the members that an exported name has too. */
const withoutRepeats = (items) => {
  const exported = items.filter(({ isExported }) => isExported)
  const keyOf = ({ node, name }) => `${node.getSourceFile().fileName}:${node.pos}:${name}`
  const described = Map.groupBy(
    exported.flatMap(({ members }) => members),
    keyOf,
  )
  return items.map((item) => {
    const elsewhere = (member) => (item.isExported ? [] : (described.get(keyOf(member))?.slice(0, 1) ?? []))
    return { ...item, members: item.members.filter((member) => elsewhere(member).length === 0), shared: item.members.flatMap(elsewhere) }
  })
}

/** Gives each name and member of a page a heading with an anchor of its own. The earlier claim gets the plain one. */
const placesOn = (page, items, aliases) => {
  const [exported, others] = [true, false].map((is) =>
    items.filter((item) => item.page === page && item.isExported === is).toSorted(byName),
  )
  const names = (list, kind) => list.map((part) => ({ part, title: part.name, kind }))
  const members = (list, isStream) =>
    list.flatMap((item) =>
      item.members
        .filter(({ name }) => name !== '_tag' && name.endsWith('$') === isStream)
        .map((part) => ({ part, title: `${item.name}.${part.name}`, kind: isStream ? 'stream' : part.isVariant ? 'case' : 'member' })),
    )
  const importable = [...exported, ...aliases.filter((alias) => alias.page === page)]
  const claims = [
    ...names(importable.filter(isInLowerCase), 'value'),
    ...names(
      importable.filter((part) => !isInLowerCase(part)),
      'type',
    ),
    ...members(exported, false),
    ...members(exported, true),
    ...names(others, 'type'),
    ...members(others, false),
    ...members(others, true),
  ]
  const taken = new Set([anchorOf(entryOf(page))])
  return claims.map(({ part, title, kind }) => {
    const headings = [title, `${title} (${kind})`, ...[2, 3, 4, 5].map((n) => `${title} (${kind} ${n})`)]
    const heading = headings.find((text) => !taken.has(anchorOf(text)))
    taken.add(anchorOf(heading))
    return [part, { page, heading }]
  })
}

const kindsOfRxjs = [
  [ts.SymbolFlags.Class, 'class'],
  [ts.SymbolFlags.Interface, 'interface'],
  [ts.SymbolFlags.TypeAlias, 'type-alias'],
]

/** The types of JavaScript itself get no link. */
const foreignAddress = ({ name, flags, declarations }) => {
  const [, library] = /.*node_modules\/((?:@[^/]+\/)?[^/]+)/.exec(declarations?.[0]?.getSourceFile().fileName ?? '') ?? []
  if (library === undefined || library.includes('typescript')) return null
  if (library === '@types/node') return 'https://nodejs.org/api/'
  const [, kind] = (library === 'rxjs' && kindsOfRxjs.find(([flag]) => flags & flag)) || []
  return kind ? `https://rxjs.dev/api/index/${kind}/${name}` : `https://www.npmjs.com/package/${library}`
}

const linksFrom = (page, places, bySymbol) => {
  const to = (part) => {
    const place = places.get(part)
    return `[${part.name}](${place.page === page ? '' : `${place.page}.md`}#${anchorOf(place.heading)})`
  }
  const toSymbol = (symbol) => {
    if (bySymbol.has(symbol)) return to(bySymbol.get(symbol))
    const address = foreignAddress(symbol)
    return address && `[${symbol.name}](${address})`
  }
  return { to, toSymbol }
}

const sentence = (start, links) => (links.some(Boolean) ? `${start} ${[...new Set(links.filter(Boolean))].join(', ')}.` : '')

const bodyOf = (part, owner, links) => {
  const isShort = (text) => part !== owner && text.length <= 118 && !/[\n`]/.test(text)
  const forms = part.forms.map(({ text, comment }) => [isShort(text) ? `\`${text}\`` : codeBlock(text), markdownOf(comment)])
  const fields = part.fields
    .filter(({ comment }) => descriptionIn(comment))
    .map(({ name, comment }) => `- \`${name}\`: ${markdownOf(comment)[0].replace(/\s*\n\s*/g, ' ')}`)
  const symbols = part.forms.flatMap((form) => form.symbols).filter((symbol) => symbol !== owner.symbol)
  return [forms, [...new Set(fields)].join('\n'), sentence('Types:', symbols.map(links.toSymbol))]
}

const sectionOf = (item, places, links) => [
  `## ${places.get(item).heading}`,
  item.isExported ? '' : '*Not exported.*',
  bodyOf(item, item, links),
  sentence(item.members.length > 0 ? 'Options: those below, and all of' : 'Options: all of', item.optionTypes.map(links.toSymbol)),
  sentence('It has', item.shared.filter((member) => places.has(member)).map(links.to)),
  item.members.flatMap((member) =>
    places.has(member) ? [`### ${places.get(member).heading}`, bodyOf(member, item, links)] : [member.forms.map(tagOf)],
  ),
]

const tagOf = ({ text, comment }) => [`\`${text.replace(/\s+/g, ' ')}\``, markdownOf(comment)]

const contents = (pages) =>
  paragraphs([
    '# API reference',
    'Each entry point has a page. `npm run api` writes these pages from the doc comments, which your editor shows too.',
    [
      '| page | contents |',
      '|---|---|',
      ...pages.map(({ name, comment }) => {
        const [summary] = comment
          .replace(/\s+/g, ' ')
          .replace(/^\S+: /, '')
          .split(/(?<=\.) /)
        return `| [\`${entryOf(name)}\`](${name}.md) | ${summary} |`
      }),
      '| [Metrics](metrics.md) | all metrics of `/metrics`, with their help texts. |',
    ].join('\n'),
    'A page has its functions, classes and constants first, and then its types. The types that signatures name, but that you\n' +
      'cannot import, come last.',
    'The anchor of an entry is its heading in lower case, without `.` and `$`: [createRaft](rxraft.md#createraft) is\n' +
      '`#createraft`, and [RaftOptions.maxReads](rxraft.md#raftoptionsmaxreads) is `#raftoptionsmaxreads`. If two headings\n' +
      'would have the same anchor, one of them ends with its kind: [slice](store.md#slice) is `#slice`, and the type\n' +
      '[Slice](store.md#slice-type) is `#slice-type`.',
  ])

/** The text of each file, by its name. */
export const filesOf = ({ pages, items: read, aliases }) => {
  const items = withoutRepeats(read)
  const places = new Map(pages.flatMap(({ name }) => placesOn(name, items, aliases)))
  const bySymbol = new Map(items.map((item) => [item.symbol, item]))
  const rankOf = ({ isExported, symbol }) => (!isExported ? 2 : bySymbol.get(symbol).isValue ? 0 : 1)
  const textOf = ({ name, comment }) => {
    const links = linksFrom(name, places, bySymbol)
    const parts = [...items, ...aliases].filter(({ page }) => page === name).toSorted((a, b) => rankOf(a) - rankOf(b) || byName(a, b))
    return paragraphs([
      `# ${entryOf(name)}`,
      '<!-- `npm run api` writes this file from the doc comments. Change those, and not this file. -->',
      markdownOf(comment),
      sentence('Functions, classes and constants:', parts.filter((part) => rankOf(part) === 0).map(links.to)),
      parts.map((part) =>
        part.forms ? sectionOf(part, places, links) : [`## ${places.get(part).heading}`, `See ${links.toSymbol(part.symbol)}.`],
      ),
    ])
  }
  return new Map([['README.md', contents(pages)], ...pages.map((page) => [`${page.name}.md`, textOf(page)])])
}
