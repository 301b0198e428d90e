import ts from 'typescript'

const isTuple = (node: ts.Node | undefined): boolean =>
  node !== undefined && ts.isArrayLiteralExpression(ts.isAsExpression(node) ? node.expression : node)

/** True for `const [a, b] = [x, y]`, for such an assignment, and for `let a = x, b = y` outside the head of a loop. */
export const isPacked = (node: ts.Node): boolean => {
  if (ts.isVariableStatement(node)) return node.declarationList.declarations.length > 1
  if (ts.isVariableDeclaration(node)) return ts.isArrayBindingPattern(node.name) && isTuple(node.initializer)
  return ts.isBinaryExpression(node) && isTuple(node.left) && isTuple(node.right)
}
