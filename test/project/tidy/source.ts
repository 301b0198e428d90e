import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join, normalize } from 'node:path'
import ts from 'typescript'

const root = process.cwd()

/** A parsed file of ours. So the tests can tell code from comments and strings. */
export interface Source {
  /** From the root of the repository, with `/`. */
  readonly path: string
  readonly text: string
  readonly tree: ts.SourceFile
}

export const parse = (path: string, text: string): Source => ({
  path,
  text,
  tree: ts.createSourceFile(path, text, ts.ScriptTarget.ES2022, true),
})

const caches: Map<unknown, unknown>[] = []

/** Node never frees the modules of a test file. With all these trees, later tests would pause for seconds. */
export const forgetSources = (): void => caches.forEach((cache) => cache.clear())

/** Remembers what `make` gave for each key. Many tests read the same files. */
export const remembered = <Key extends object | string, A>(make: (key: Key) => A): ((key: Key) => A) => {
  const made = new Map<Key, A>()
  caches.push(made)
  return (key) => {
    if (!made.has(key)) made.set(key, make(key))
    return made.get(key)!
  }
}

const read = remembered((path: string): Source => parse(path, readFileSync(join(root, path), 'utf8')))

/** Every TypeScript file in the folders. Throws for a folder that does not exist, where every rule would pass. */
export const sourcesIn = (...folders: ReadonlyArray<string>): ReadonlyArray<Source> =>
  folders
    .flatMap((folder) => readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' }).map((name) => `${folder}/${name}`))
    .filter((path) => /\.tsx?$/.test(path))
    .sort()
    .map(read)

/** A node and all nodes inside of it. */
export const nodesOf = remembered((node: ts.Node): ReadonlyArray<ts.Node> => {
  const nodes: ts.Node[] = []
  const visit = (next: ts.Node): void => {
    nodes.push(next)
    ts.forEachChild(next, visit)
  }
  visit(node)
  return nodes
})

/** `path:line text` of each node of the source that offends. */
export const offences = (source: Source, offends: (node: ts.Node) => boolean): ReadonlyArray<string> =>
  nodesOf(source.tree)
    .filter(offends)
    .map((node) => `${source.path}:${source.tree.getLineAndCharacterOfPosition(node.getStart()).line + 1} ${node.getText()}`)

/** True if a node is a matching name, `Date`, or a matching path of names, `Math.random`. */
export const isNamed =
  (pattern: RegExp) =>
  (node: ts.Node): boolean =>
    (ts.isIdentifier(node) || ts.isPropertyAccessExpression(node)) && pattern.test(node.getText())

export interface Import {
  /** A package as it is written, `rxjs`; a file of ours by its path, `src/raft/state/log.ts`. */
  readonly target: string
  /** The path of a relative import as it is written. */
  readonly written: string
  /** The values it takes by name: none for `import type`. */
  readonly values: ReadonlyArray<string>
}

const valuesOf = (node: ts.ImportDeclaration | ts.ExportDeclaration): ReadonlyArray<string> => {
  const bindings = ts.isImportDeclaration(node) ? node.importClause?.namedBindings : node.exportClause
  const typeOnly = ts.isImportDeclaration(node) ? node.importClause?.phaseModifier === ts.SyntaxKind.TypeKeyword : node.isTypeOnly
  if (typeOnly || bindings === undefined || !(ts.isNamedImports(bindings) || ts.isNamedExports(bindings))) return []
  return bindings.elements.filter((element) => !element.isTypeOnly).map(({ propertyName, name }) => (propertyName ?? name).text)
}

/** The file that an import with the ending `.js` means. */
const sourceOf = (path: string): string => {
  const withJsx = path.replace(/\.js$/, '.tsx')
  return existsSync(join(root, withJsx)) ? withJsx : path.replace(/\.js$/, '.ts')
}

/**
 * The imports of a source: imports, re-exports, dynamic imports, and imports in types. Types count, because a
 * declaration file needs them too.
 */
export const importsOf = remembered(({ path, tree }: Source): ReadonlyArray<Import> =>
  nodesOf(tree).flatMap((node): ReadonlyArray<Import> => {
    const declaration = ts.isImportDeclaration(node) || ts.isExportDeclaration(node)
    const specifier = declaration
      ? node.moduleSpecifier
      : ts.isCallExpression(node) && node.expression.kind === ts.SyntaxKind.ImportKeyword
        ? node.arguments[0]
        : ts.isImportTypeNode(node) && ts.isLiteralTypeNode(node.argument)
          ? node.argument.literal
          : undefined
    if (specifier === undefined || !ts.isStringLiteral(specifier)) return []
    const written = specifier.text
    const target = written.startsWith('.') ? sourceOf(normalize(join(path, '..', written))) : written
    return [{ target, written, values: declaration ? valuesOf(node) : [] }]
  }),
)

/** The files of ours that these ones reach through imports, including themselves. */
export const reachedFrom = (...entries: ReadonlyArray<string>): ReadonlyArray<Source> => {
  const reached = new Map<string, Source>()
  const visit = (path: string): void => {
    if (reached.has(path) || !existsSync(join(root, path))) return
    const source = read(path)
    reached.set(path, source)
    for (const { target, written } of importsOf(source)) if (written.startsWith('.')) visit(target)
  }
  entries.forEach(visit)
  return [...reached.values()]
}
