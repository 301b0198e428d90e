/**
 * Reads the public names with TypeScript's checker, which resolves `Omit`, intersections and augmented modules.
 *
 * An item is a name on a page. It has `forms`, which are its signatures with their comments, and `members`.
 */
import { join } from 'node:path'
import ts from 'typescript'
import { commentOf } from './comments.js'
import { alternativesOf, fieldsIn, isOurs, isPublic, membersOf, uniqueByName, variantsOf, visibleAmong } from './members.js'
import { functionIn, memberSignature, signatureOf, targetOf } from './signatures.js'

/** A name that several entries export is described on the first of their pages. */
const pageNames = ['rxraft', 'store', 'node', 'ws', 'react', 'testing', 'sinks', 'core', 'level', 'kv', 'etcd', 'lab']

const exportsOf = (checker, module, prefix = '') =>
  checker.getExportsOfModule(module).flatMap((exported) => {
    const symbol = targetOf(checker, exported)
    const name = prefix + exported.name
    if (symbol.declarations.some(ts.isSourceFile)) return exportsOf(checker, symbol, `${name}.`)
    return symbol.declarations.some(isPublic) ? [{ name, symbol }] : []
  })

const partsOf = (type) => alternativesOf(type).flatMap((part) => (part.isIntersection() && !part.aliasSymbol ? part.types : [part]))

/** The options of a function that no exported type of its signatures lists. */
const optionsOf = ({ checker, exported }, nodes) => {
  const parameters = nodes.flatMap((node) => functionIn(node)?.parameters ?? [])
  const types = parameters
    .filter(({ name, type }) => /options$/i.test(name.getText()) || /^[\w\s&]*Options\b/.test(type?.getText() ?? ''))
    .flatMap((parameter) => partsOf(checker.getNonNullableType(checker.getTypeAtLocation(parameter))))
  const named = types.filter((type) => exported.has(type.aliasSymbol ?? type.symbol))
  const listed = new Set(named.flatMap((type) => membersOf(checker, type)).map(({ name }) => name))
  const options = uniqueByName(types.flatMap((type) => membersOf(checker, type))).filter(({ name }) => !listed.has(name))
  return {
    members: options.map((option) => ({ ...option, isOption: true })).toSorted((a, b) => a.name.localeCompare(b.name, 'en')),
    optionTypes: [...new Set(named.map((type) => type.aliasSymbol ?? type.symbol))],
  }
}

const membersOfType = (checker, { name, symbol }) => {
  const type = checker.getDeclaredTypeOfSymbol(symbol)
  const isOption = /(?:Options|Tuning|^Healing)$/.test(name)
  if (type.isUnion() && !isOption) return variantsOf(checker, type)
  const isClass = (symbol.flags & ts.SymbolFlags.Class) !== 0
  const statics = isClass ? membersOf(checker, checker.getTypeOfSymbol(symbol)) : []
  const members = [...membersOf(checker, type), ...statics].map((member) => ({ ...member, isOption }))
  const reason = isClass && members.find((member) => member.name === 'reason')
  return [...members, ...(reason ? variantsOf(checker, reason.type) : [])]
}

/** Programs catch errors, and do not construct them. */
const constructorsOf = (checker, name, node) =>
  ts.isClassDeclaration(node) && !checker.getTypeAtLocation(node).getProperty('stack')
    ? visibleAmong(node.members.filter(ts.isConstructorDeclaration)).map((made) => ({
        ...memberSignature(checker, `new ${name}`, made),
        comment: commentOf(made),
      }))
    : []

const itemOf = (context, named) => {
  const { checker } = context
  const { name, symbol } = named
  const isAugmentation = (node) => ts.isModuleBlock(node.parent) && symbol.declarations.length > 1
  const nodes = visibleAmong(symbol.declarations).filter((node) => !isAugmentation(node))
  const forms = nodes.flatMap((node) => [
    { ...signatureOf(checker, name, node), comment: commentOf(node) },
    ...constructorsOf(checker, name, node),
  ])
  const isType = (symbol.flags & ts.SymbolFlags.Type) !== 0
  const { members, optionTypes = [] } = isType ? { members: membersOfType(checker, named) } : optionsOf(context, nodes)
  const fields = isType ? [] : nodes.flatMap((node) => fieldsIn(functionIn(node) ?? node)).filter(({ isOption }) => !isOption)
  return { ...named, node: nodes[0], isValue: (symbol.flags & ts.SymbolFlags.Value) !== 0, forms, members, optionTypes, fields }
}

const symbolsOf = (item) => [item, ...item.members].flatMap(({ forms }) => forms.flatMap(({ symbols }) => symbols))

/** The types that signatures name, and that no entry exports. Each stands on the first page that needs it. */
const withUnexported = (context, items) => {
  const all = new Map(items.map((item) => [item.symbol, item]))
  for (const page of pageNames)
    for (const item of all.values())
      for (const symbol of item.page === page ? symbolsOf(item) : [])
        if (!all.has(symbol) && symbol.declarations?.every(isOurs) && symbol.declarations.some(isPublic) && isNamed(symbol))
          all.set(symbol, itemOf(context, { name: symbol.name, symbol, page, isExported: false }))
  return [...all.values()]
}

const isNamed = ({ flags }) => (flags & (ts.SymbolFlags.Type | ts.SymbolFlags.BlockScopedVariable | ts.SymbolFlags.Function)) !== 0

/** Returns the pages, the items, and the further names under which entries export an item. */
export const readApi = (root) => {
  const { config } = ts.readConfigFile(join(root, 'tsconfig.json'), ts.sys.readFile)
  const { options } = ts.convertCompilerOptionsFromJson(config.compilerOptions, root)
  const files = pageNames.map((page) => join(root, 'streams', `${page === 'rxraft' ? 'index' : page}.ts`))
  const program = ts.createProgram(files, options)
  const checker = program.getTypeChecker()
  const sources = files.map((file) => program.getSourceFile(file))
  const names = pageNames.flatMap((page, i) =>
    exportsOf(checker, checker.getSymbolAtLocation(sources[i])).map((named) => ({ ...named, page, isExported: true })),
  )
  const exported = Map.groupBy(names, ({ symbol }) => symbol)
  const homes = [...exported.values()].map((all) => all.find(({ name, page }) => page === all[0].page && !name.includes('.')) ?? all[0])
  const context = { checker, exported }
  return {
    pages: pageNames.map((name, i) => ({ name, comment: /^\/\*\*\n([^]*?)\n \*\//.exec(sources[i].text)[1].replace(/^ \* ?/gm, '') })),
    items: withUnexported(
      context,
      homes.map((named) => itemOf(context, named)),
    ),
    aliases: names.filter((named) => !homes.includes(named)),
  }
}
