import ts from 'typescript'
import { entries, type Entry, importedAs, root, sourceOf } from './typeErrors.js'

/** An example of a doc comment: `rxraft/kv createClient`, and its text. */
export interface Example {
  readonly entry: Entry
  readonly name: string
  readonly code: string
}

const program = ts.createProgram(entries.map(sourceOf), {
  module: ts.ModuleKind.ESNext,
  moduleResolution: ts.ModuleResolutionKind.Bundler,
  noLib: true,
  types: [],
})
const checker = program.getTypeChecker()

interface Exported {
  readonly name: string
  readonly symbol: ts.Symbol
}

/** True for a name of a former release. */
const isDeprecated = (symbol: ts.Symbol): boolean => symbol.getJsDocTags(checker).some(({ name }) => name === 'deprecated')

/** The exports of a module, those of a namespace by their path. */
const exportsOf = (module: ts.Symbol, path = ''): ReadonlyArray<Exported> =>
  checker.getExportsOfModule(module).flatMap((symbol) => {
    const exported = symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol
    const name = path + symbol.name
    if (isDeprecated(symbol) || isDeprecated(exported)) return []
    return exported.flags & ts.SymbolFlags.Module ? exportsOf(exported, `${name}.`) : [{ name, symbol: exported }]
  })

export const exportsOfEntry = (entry: Entry): ReadonlyArray<Exported> =>
  exportsOf(checker.getSymbolAtLocation(program.getSourceFile(sourceOf(entry))!)!)

const examplesIn = (symbol: ts.Symbol): ReadonlyArray<string> =>
  symbol
    .getJsDocTags(checker)
    .filter(({ name }) => name === 'example')
    .map(({ text }) => ts.displayPartsToString(text))

const membersOf = ({ members }: ts.Symbol): ReadonlyArray<ts.Symbol> =>
  [...(members?.values() ?? [])].filter((member) => !isDeprecated(member))

const examplesOfEntry = (entry: Entry): ReadonlyArray<Example> =>
  exportsOfEntry(entry).flatMap(({ name, symbol }) =>
    [[name, symbol] as const, ...membersOf(symbol).map((member) => [`${name}.${member.name}`, member] as const)].flatMap(([name, symbol]) =>
      examplesIn(symbol).map((code) => ({ entry, name, code })),
    ),
  )

export const examples: ReadonlyArray<Example> = entries.flatMap(examplesOfEntry)

/** The functions, classes and constants of an entry that have no doc comment. */
export const undocumented = (entry: Entry): ReadonlyArray<string> =>
  exportsOfEntry(entry)
    .filter(({ symbol }) => Boolean(symbol.flags & ts.SymbolFlags.Value) && symbol.getDocumentationComment(checker).length === 0)
    .map(({ name }) => name)

const importsIn = (code: string): ReadonlyArray<string> => code.match(/^import .*$/gm) ?? []

interface Scope {
  readonly from: string
  readonly names: ReadonlyArray<string>
}

/** The importable names of an entry, with its namespaces. Exports that are only types cannot be imported as values. */
const scopeOf = (entry: Entry): Scope => ({
  from: importedAs(entry),
  names: [...new Set(exportsOfEntry(entry).map(({ name }) => name.replace(/\..*$/, '')))],
})

/** Those of a namespace, for the examples inside of it. */
const scopeIn = (entry: Entry, namespace: string): Scope => ({
  from: `${root}src/products/kv/index.js`,
  names: exportsOfEntry(entry).flatMap(({ name }) => (name.startsWith(namespace) ? [name.slice(namespace.length)] : [])),
})

/**
 * An example as a file. It can use the names of its namespace and entry, and of rxjs; except for the root entry, also
 * those of the root and of the core. If two have the same name, the first counts. prelude.d.ts has the names that it
 * uses without explanation; it must import all others.
 */
export const fileOf = ({ entry, name, code }: Example, rxjs: ReadonlyArray<string>): readonly [string, string] => {
  const shown = importsIn(code)
  const [namespace] = /^\w+\.(?=\w+$)/.exec(name) ?? ['']
  const isInNamespace = exportsOfEntry(entry).some((exported) => exported.name === name) && namespace !== ''
  const scopes = [
    ...(isInNamespace ? [scopeIn(entry, namespace)] : []),
    scopeOf(entry),
    ...(entry === 'index' ? [] : [scopeOf('index'), scopeOf('core')]),
    { from: 'rxjs', names: rxjs },
  ]
  const taken = new Set(shown.flatMap((line) => line.replace(/ from .*/, '').match(/\w+/g) ?? []))
  const imports = scopes.map(({ from, names }) => {
    const free = names.filter((name) => /^[A-Za-z]\w*$/.test(name) && !taken.has(name))
    for (const name of free) taken.add(name)
    return `import { ${free.join(', ')} } from '${from}'`
  })
  return [
    `test/examples/${entry}.${name}.ts`.replace(/[^\w./]/g, '_'),
    `${[...shown, ...imports].join('; ')}\nexport const example = async () => {\n${code.replace(/^import .*\n?/gm, '')}\n}\n`,
  ]
}
