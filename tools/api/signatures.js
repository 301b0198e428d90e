/** Prints declarations as their source has them, without bodies and comments, and finds the types that they name. */
import ts from 'typescript'

const printer = ts.createPrinter({ removeComments: true })
const noFile = ts.createSourceFile('none.ts', '', ts.ScriptTarget.Latest)

/** Longer inferred types are those of codecs, and tell a reader nothing. */
const maxInferredLength = 400

export const descendantsOf = (node) => {
  const children = []
  ts.forEachChild(node, (child) => void children.push(child))
  return [node, ...children.flatMap(descendantsOf)]
}

export const targetOf = (checker, symbol) => (symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol)

const symbolsIn = (checker, root) =>
  descendantsOf(root).flatMap((node) => {
    const name = node.typeName ?? node.exprName ?? node.qualifier ?? (ts.isExpressionWithTypeArguments(node) ? node.expression : null)
    const symbol = name && (name.symbol ?? name.right?.symbol ?? (name.pos >= 0 && checker.getSymbolAtLocation(name)))
    return symbol && !(symbol.flags & ts.SymbolFlags.TypeParameter) ? [targetOf(checker, symbol)] : []
  })

/** Joins texts and pieces. A piece is `{ text, symbols }`. */
const joined = (parts, separator = '') => ({
  text: parts.map((part) => part.text ?? part).join(separator),
  symbols: parts.flatMap((part) => part.symbols ?? []),
})

const written = (checker, node) => {
  const source = node.getSourceFile()
  const indent = /^ */.exec(source.text.slice(source.text.lastIndexOf('\n', node.getStart()) + 1))[0]
  const text = node
    .getText()
    .replace(/\s*\/\*\*[^]*?\*\/|\s+\/\/ .*/g, '')
    .replaceAll(`\n${indent}`, '\n')
  return { text: text.replace(/\breadonly (?=[\w$]+\??:)/g, ''), symbols: symbolsIn(checker, node) }
}

const inferred = (checker, type, shortText = 'object') => {
  const flags = ts.NodeBuilderFlags
  const node = checker.typeToTypeNode(
    type,
    undefined,
    flags.IgnoreErrors | flags.NoTruncation | flags.UseSingleQuotesForStringLiteralType | flags.UseAliasDefinedOutsideCurrentScope,
  )
  const text = printer.printNode(ts.EmitHint.Unspecified, node, noFile).replace(/\s+/g, ' ')
  return text.length > maxInferredLength ? joined([shortText]) : { text, symbols: symbolsIn(checker, node) }
}

const typeOf = (checker, node) => (node.type ? written(checker, node.type) : inferred(checker, checker.getTypeAtLocation(node)))

const listed = (open, pieces, close, width = 80) => {
  const inOneLine = joined([open, joined(pieces, ', '), close])
  if (inOneLine.text.length <= width && !inOneLine.text.includes('\n')) return inOneLine
  return joined([open, ...pieces.map((piece) => ({ ...piece, text: `\n${piece.text},`.replaceAll('\n', '\n  ') })), '\n', close])
}

const typeParametersOf = (checker, { typeParameters }) =>
  typeParameters
    ? listed(
        '<',
        typeParameters.map((node) => written(checker, node)),
        '>',
      )
    : ''

const parameterOf = (checker, node) => {
  const name = ts.isIdentifier(node.name) ? node.name.text : 'options'
  return joined([node.dotDotDotToken ? '...' : '', name, node.questionToken || node.initializer ? '?: ' : ': ', typeOf(checker, node)])
}

/** The function that a declaration declares, if any. */
export const functionIn = (node) => [node, node.type ? null : node.initializer].find((part) => part && ts.isFunctionLike(part))

const callOf = (checker, name, node) => {
  const parameters = node.parameters.map((parameter) => parameterOf(checker, parameter))
  if (ts.isConstructorDeclaration(node)) return joined([name, listed('(', parameters, ')')])
  const head = joined([name, typeParametersOf(checker, node)])
  const result = node.type ? written(checker, node.type) : inferred(checker, checker.getSignatureFromDeclaration(node).getReturnType())
  const width = Math.max('()'.length, 105 - head.text.length - result.text.split('\n')[0].length)
  return joined([head, listed('(', parameters, ')', width), ': ', result])
}

/** `name` ends with `?` if the member is optional. */
export const memberSignature = (checker, name, node) => {
  const call = !ts.isAccessor(node) && functionIn(node)
  return call ? callOf(checker, name, call) : joined([name, ': ', typeOf(checker, node)])
}

/** A case whose type is too long to print shows only the names of its fields. */
const outlineOf = (checker, tag, type) =>
  `{ ${checker
    .getPropertiesOfType(type)
    .map(({ name }) => (name === '_tag' ? `_tag: '${tag}'` : name))
    .join('; ')} }`

export const variantSignature = (checker, tag, node, type) => {
  if (!ts.isTypeLiteralNode(node)) return inferred(checker, type, outlineOf(checker, tag, type))
  const { text, symbols } = written(checker, node)
  return { text: text.replaceAll(/\n *(?=\}$)/.exec(text)?.[0] ?? '\n', '\n'), symbols }
}

export const typeSignature = inferred

/** A codec of io-ts for objects, with a type of the same name. The page lists the members of that type instead. */
const isNamedCodec = (checker, node) => {
  const isNamed = !node.type && (node.symbol.flags & ts.SymbolFlags.TypeAlias) !== 0
  const value = isNamed && checker.getTypeAtLocation(node).getProperty('_A')
  if (!value) return false
  const type = checker.getTypeOfSymbol(value)
  const isPrimitive = [checker.getStringType(), checker.getNumberType()].some((primitive) => checker.isTypeAssignableTo(type, primitive))
  return !isPrimitive && !checker.isArrayLikeType(type)
}

export const signatureOf = (checker, name, node) => {
  const head = (keyword) => joined([`${keyword} ${name}`, typeParametersOf(checker, node)])
  if (ts.isTypeAliasDeclaration(node)) {
    const { text, symbols } = written(checker, node.type)
    return joined([
      head('type'),
      text.startsWith('|') ? ' =\n  ' : ' = ',
      { text: text.startsWith('|') ? text.replaceAll('\n', '\n  ') : text, symbols },
    ])
  }
  if (ts.isInterfaceDeclaration(node) || ts.isClassDeclaration(node)) {
    const bases = (node.heritageClauses ?? []).flatMap((clause) => [' ', written(checker, clause)])
    const unnamed = node.members.filter((member) => ts.isCallSignatureDeclaration(member) || ts.isIndexSignatureDeclaration(member))
    const body = unnamed.length === 0 ? [] : [' {', ...unnamed.flatMap((member) => ['\n  ', written(checker, member)]), '\n}']
    return joined([head(ts.isClassDeclaration(node) ? 'class' : 'interface'), ...bases, ...body])
  }
  if (isNamedCodec(checker, node)) return joined([`const ${name}: t.Type<${name}, unknown>`])
  return joined([functionIn(node) ? 'function ' : 'const ', memberSignature(checker, name, node)])
}
