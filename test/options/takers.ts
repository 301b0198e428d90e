import ts from 'typescript'
import { compiled } from '../project/api.js'

/** A public function or method with a parameter for options. */
export interface Taker {
  /** The file of its entry. */
  readonly source: string
  /** How a program reaches it, such as `createClient().txn().commit`. */
  readonly path: string
  /** The place of the options among its arguments. */
  readonly place: number
}

const maxDepth = 5

const isOurs = (node: ts.Node | undefined): node is ts.Declaration => node?.getSourceFile().fileName.includes('node_modules') === false

const isPublic = ({ declarations: [first] = [] }: ts.Symbol): boolean =>
  isOurs(first) &&
  (ts.getCombinedModifierFlags(first) & ts.ModifierFlags.NonPublicAccessibilityModifier) === 0 &&
  !ts.getJSDocTags(first).some(({ tagName }) => tagName.text === 'internal')

/** Follows each export through its members and its results. A method that several objects share comes once. */
export const takersOf = (root: string): ReadonlyArray<Taker> => {
  const { checker, modules } = compiled(root)
  const seen = new Set<ts.Type | ts.Node>()
  const isNew = (part: ts.Type | ts.Node): boolean => !seen.has(part) && seen.add(part).has(part)

  /** Options are named so, or all their fields may be left out. */
  const areOptions = (parameter: ts.Symbol): boolean => {
    const type = checker.getNonNullableType(checker.getTypeOfSymbol(parameter))
    if (type.getCallSignatures().length > 0 || (type.flags & ts.TypeFlags.StringLike) !== 0) return false
    const fields = type.getProperties()
    const areOptional =
      fields.length > 0 && fields.every((field) => isOurs(field.declarations?.[0]) && (field.flags & ts.SymbolFlags.Optional) !== 0)
    return areOptional || /options|^(app|sinks|recovery) /i.test(`${parameter.name} ${checker.typeToString(type)}`)
  }

  /** A rest parameter, such as that of `query`, has the arguments of a query before the options. */
  const placesIn = ({ parameters }: ts.Signature): ReadonlyArray<number> =>
    parameters.flatMap((parameter, i) => {
      const isRest = ts.isRestParameter(parameter.valueDeclaration as ts.ParameterDeclaration)
      const hasOptions = isRest ? /options|QueryAs/i.test(parameter.valueDeclaration!.getText()) : areOptions(parameter)
      return hasOptions ? [isRest ? i + 1 : i] : []
    })

  const within = (type: ts.Type, path: string, depth: number): ReadonlyArray<Omit<Taker, 'source'>> => {
    if (depth > maxDepth || !isNew(type)) return []
    if (type.isUnion()) return type.types.flatMap((one) => within(one, path, depth))
    if (type.getSymbol()?.name === 'Promise') return within(checker.getAwaitedType(type)!, path, depth)
    const signatures = [...type.getCallSignatures(), ...type.getConstructSignatures()].filter(({ declaration }) => isOurs(declaration))
    return [
      ...signatures.flatMap((signature) => [
        ...(isNew(signature.declaration!) ? placesIn(signature).map((place) => ({ path, place })) : []),
        ...within(signature.getReturnType(), `${path}()`, depth + 1),
      ]),
      ...type
        .getProperties()
        .filter(isPublic)
        .flatMap((member) => within(checker.getTypeOfSymbol(member), `${path}.${member.name}`, depth + 1)),
    ]
  }

  const takers = modules.flatMap(({ source, module }) =>
    checker.getExportsOfModule(module).flatMap((symbol) => {
      const exported = symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol
      const found = exported.flags & ts.SymbolFlags.Value ? within(checker.getTypeOfSymbol(exported), symbol.name, 0) : []
      return found.map((taker) => ({ ...taker, source }))
    }),
  )
  return [...new Map(takers.map((taker) => [`${taker.source} ${taker.path} ${taker.place}`, taker])).values()]
}
