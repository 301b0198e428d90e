import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import ts from 'typescript'

/** The compiler's view of a checkout: its checker, and the module behind each entry. */
export const compiled = (root: string) => {
  const entries = entriesOf(root)
  const program = ts.createProgram(
    entries.map(({ source }) => source),
    {
      target: ts.ScriptTarget.ES2022,
      module: ts.ModuleKind.NodeNext,
      strict: true,
      types: ['node'],
      typeRoots: [join(root, 'node_modules/@types')],
    },
  )
  const checker = program.getTypeChecker()
  const modules = entries.map(({ entry, source }) => ({
    entry,
    source,
    module: checker.getSymbolAtLocation(program.getSourceFile(source)!)!,
  }))
  return { checker, modules }
}

/** Each public name of a checkout, after its entry: `rxraft/kv createClient`, or `rxraft/kv type CallOptions`. */
export const apiOf = (root: string): ReadonlyArray<string> => {
  const { checker, modules } = compiled(root)

  const namesIn = (module: ts.Symbol, path: string): ReadonlyArray<string> =>
    checker.getExportsOfModule(module).flatMap((symbol) => {
      const exported = symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol
      const name = `${path}${symbol.name}`
      if (exported.flags & ts.SymbolFlags.Module) return namesIn(exported, `${name}.`)
      return [...(exported.flags & ts.SymbolFlags.Value ? [name] : []), ...(exported.flags & ts.SymbolFlags.Type ? [`type ${name}`] : [])]
    })

  return modules.flatMap(({ entry, module }) => [...namesIn(module, '')].sort().map((name) => `${entry} ${name}`))
}

interface Manifest {
  readonly exports: Readonly<Record<string, string | { readonly import: { readonly types: string } }>>
}

/** The entries of the package, and the file behind each. */
const entriesOf = (root: string) =>
  Object.entries((JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as Manifest).exports).flatMap(([path, target]) =>
    typeof target === 'string'
      ? []
      : [
          {
            entry: path.replace('.', 'rxraft'),
            source: join(root, target.import.types.replace('./dist/esm/', '').replace('.d.ts', '.ts')),
          },
        ],
  )
