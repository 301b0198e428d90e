/**
 * Marks the calls that make a module's constants, for the bundlers of pages: they then leave out the constants that a
 * page does not use, such as the codecs, and io-ts with them. `sideEffects: false` in package.json makes the same
 * promise for whole modules.
 */
import ts from 'typescript'

/** True if a bundler must assume that this runs code when the module is loaded: a call, a conversion or a getter. */
const mayRunCode = (node) => {
  if (ts.isFunctionLike(node) || ts.isClassLike(node) || ts.isTypeNode(node)) return false
  const isCall = ts.isCallExpression(node) || ts.isNewExpression(node) || ts.isTemplateExpression(node) || ts.isBinaryExpression(node)
  const isRead = ts.isPropertyAccessExpression(node) || ts.isElementAccessExpression(node)
  return isCall || isRead || ts.isSpreadElement(node) || ts.isSpreadAssignment(node) || ts.forEachChild(node, mayRunCode) === true
}

/** The read of this well-known symbol runs no code, so esbuild and Rolldown drop such a class without a mark. */
const isComputed = (name) => ts.isComputedPropertyName(name) && name.getText() !== '[Symbol.asyncIterator]'

const isMadeAtLoad = (member) =>
  (member.name !== undefined && isComputed(member.name)) ||
  (ts.isPropertyDeclaration(member) && (ts.getCombinedModifierFlags(member) & ts.ModifierFlags.Static) !== 0)

const pureCall = (body) => `/* @__PURE__ */ (() => ${body})()`

/** The parts of a statement that need a mark, each with its new text. */
const marksIn = (statement) => {
  if (ts.isClassDeclaration(statement) && statement.members.some(isMadeAtLoad)) {
    const [, exported = '', declaration] = /^(export )?(.*)$/s.exec(statement.getText())
    const name = statement.name.text
    // A bundler renames a class that refers to itself. No value shows the name of an abstract class.
    const named = declaration.startsWith('abstract ') ? name : `Object.defineProperty(${name}, 'name', { value: '${name}' })`
    return [{ node: statement, marked: `${exported}const ${name} = ${pureCall(`{ ${declaration} return ${named} }`)};` }]
  }
  const values = ts.isVariableStatement(statement) ? statement.declarationList.declarations.flatMap((one) => one.initializer ?? []) : []
  return values.filter(mayRunCode).map((node) => ({ node, marked: pureCall(`(${node.getText()})`) }))
}

/** The same module, in which each such constant or class is made by one marked call. */
export const markPure = (text) =>
  ts
    .createSourceFile('module.ts', text, ts.ScriptTarget.Latest, true)
    .statements.flatMap(marksIn)
    .reduceRight((rest, { node, marked }) => rest.slice(0, node.getStart()) + marked + rest.slice(node.end), text)
