/** Finds the members of a type, wherever they are declared, and the members of a tagged union. */
import ts from 'typescript'
import { commentOf, descriptionOfTag } from './comments.js'
import { descendantsOf, memberSignature, typeSignature, variantSignature } from './signatures.js'

export const isOurs = (node) => !node.getSourceFile().fileName.includes('/node_modules/')

export const isPublic = (node) =>
  isOurs(node) &&
  !(ts.getCombinedModifierFlags(node) & ts.ModifierFlags.NonPublicAccessibilityModifier) &&
  !(node.name && ts.isPrivateIdentifier(node.name)) &&
  !/@internal\b/.test(commentOf(node))

/** A caller does not see the signature of a function that implements overloads. */
export const visibleAmong = (nodes) => {
  const hasOverloads = nodes.some((node) => ts.isFunctionLike(node) && !node.body)
  return nodes.filter((node) => isPublic(node) && !(hasOverloads && node.body))
}

export const alternativesOf = (type) => (type.isUnion() ? type.types : [type])

/** The fields of the objects that a declaration writes out, such as the options of a method. */
export const fieldsIn = (node) =>
  [node.type, ...(node.parameters ?? []).map(({ type }) => type), ts.isTypeLiteralNode(node) && node]
    .filter(Boolean)
    .flatMap(descendantsOf)
    .filter((field) => ts.isPropertySignature(field) && isPublic(field))
    .map((field) => ({
      name: field.name.getText(),
      node: field,
      comment: commentOf(field),
      isOptional: field.questionToken !== undefined,
      isOption: /options$/i.test(ts.findAncestor(field, ts.isParameter)?.name.getText() ?? ''),
    }))

const isAbsent = (node) => [ts.SyntaxKind.UndefinedKeyword, ts.SyntaxKind.NeverKeyword].includes(node.type?.kind)

/** A member that narrows an inherited one keeps the comment of that one. */
const inheritedComment = (checker, node) => (node.symbol ? ts.displayPartsToString(node.symbol.getDocumentationComment(checker)) : '')

const memberOf = (checker, symbol) => {
  const all = visibleAmong(symbol.declarations ?? []).filter((node) => node.name && !isAbsent(node))
  if (all.length === 0) return []
  const overloads = all.filter((node) => ts.isMethodSignature(node) || ts.isMethodDeclaration(node))
  const nodes = overloads.length > 0 ? overloads : [all.find(commentOf) ?? all[0]]
  const name = nodes[0].name.getText().replaceAll("'", '')
  const isBrand = name.startsWith('[') && !name.startsWith('[Symbol.')
  if (isBrand || (name === 'name' && ts.isClassDeclaration(nodes[0].parent))) return []
  const isOptional = (symbol.flags & ts.SymbolFlags.Optional) !== 0
  const type = checker.getNonNullableType(checker.getTypeOfSymbol(symbol))
  const isOfCodec = (node) => ts.isObjectLiteralExpression(node.parent)
  const label = isOptional ? `${name}?` : name
  const ofCodec = () => {
    const { text, symbols } = typeSignature(checker, checker.getTypeOfSymbol(symbol))
    return { text: `${label}: ${text}`, symbols }
  }
  const forms = nodes.map((node, i) => ({
    ...(isOfCodec(node) ? ofCodec() : memberSignature(checker, label, node)),
    comment: commentOf(node) || (i === 0 ? inheritedComment(checker, node) : ''),
  }))
  const isAction = name.endsWith('$') || type.getCallSignatures().length > 0
  return [{ name, node: nodes[0], type, isOptional, isAction, forms, fields: nodes.flatMap(fieldsIn) }]
}

export const uniqueByName = (members) => [...Map.groupBy(members, ({ name }) => name).values()].map(([first]) => first)

/** The members that rxraft declares. Those of an Observable or an Error are left out. */
export const membersOf = (checker, type) =>
  uniqueByName(alternativesOf(type).flatMap((part) => checker.getPropertiesOfType(part).flatMap((symbol) => memberOf(checker, symbol))))

const tagsOf = (checker, part) => {
  const tag = checker.getPropertyOfType(part, '_tag')
  const literals = tag ? alternativesOf(checker.getTypeOfSymbol(tag)).filter((literal) => literal.isStringLiteral()) : []
  const names = literals.map(({ value }) => value)
  return names.map((name) => {
    const [field] = tag.declarations
    const node = field.parent
    const comment = names.length === 1 ? commentOf(node) : descriptionOfTag(name, names, [commentOf(field), commentOf(node)])
    return { name, node, part, comment }
  })
}

/** One member for each `_tag` of a union, in the order of the alphabet. A type parameter stands for its constraint. */
export const variantsOf = (checker, type) => {
  const tagged = alternativesOf(checker.getBaseConstraintOfType(type) ?? type).flatMap((part) => tagsOf(checker, part))
  const variants = [...Map.groupBy(tagged, ({ name }) => name)].map(([name, all]) => {
    // An intersection with a further union gives several cases that have one declaration.
    const cases = [...Map.groupBy(all, ({ node, part }) => (ts.isTypeLiteralNode(node) ? node : part)).values()].map(([first]) => first)
    return {
      name,
      node: cases[0].node,
      isVariant: true,
      forms: cases.map(({ node, part, comment }) => ({ ...variantSignature(checker, name, node, part), comment })),
      fields: cases.flatMap(({ node }) => (ts.isTypeLiteralNode(node) ? fieldsIn(node) : [])),
    }
  })
  return variants.toSorted((a, b) => a.name.localeCompare(b.name, 'en'))
}
