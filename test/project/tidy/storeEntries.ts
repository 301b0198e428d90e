import ts from 'typescript'
import { isIn } from './imports.js'
import { importsOf, offences, type Source } from './source.js'

const writer = 'src/products/store/log/entry.ts'

/** Code outside the store does not know which format is in force. It may read entries, and write one that fits all. */
const forOutsiders = ['StoreEntry', 'decodeEntry', 'encodeRecoveryEntry']

const isBatchLiteral = (node: ts.Node): boolean =>
  ts.isObjectLiteralExpression(node) && /^\{\s*_tag: 'Reduce(WithUsers)?',\s*session\b/.test(node.getText())

const serializesEntry = (node: ts.Node): boolean =>
  ts.isCallExpression(node) && /^(toJson|stateToJson|JSON\.stringify)\((\{\s*_tag:|entry\)|\w+Entry\b)/.test(node.getText())

/** The places at which a source builds or serializes an entry of a store, and must leave that to `writer`. */
export const strayEntryWrites = (source: Source): ReadonlyArray<string> => {
  if (source.path === writer) return []
  if (isIn(source.path, 'src/products/store', 'streams/products/store'))
    return offences(source, (node) => isBatchLiteral(node) || serializesEntry(node))
  const imported = importsOf(source).flatMap(({ target, values }) => (target === writer ? values : []))
  const forbidden = imported.filter((name) => !forOutsiders.includes(name))
  return [...forbidden.map((name) => `${source.path} → ${name}`), ...offences(source, isBatchLiteral)]
}
