/** Finds what a user needs to know, and no doc comment says. */
import { relative } from 'node:path'
import { descriptionIn, statesDefault } from './comments.js'

const selfEvident = new Set(['id', 'name', 'reason', 'message'])

/** Unions of events and endings. Other unions, such as commands and messages, are data. */
const isOfEvents = (name) => /(?:Event|Failure|Reason|Refusal|Outcome|Error|Notice|Stage|Status|Connection|Activation)$/.test(name)

/** The readers of these entries work with the protocol's own data, which the paper describes. */
const isOfProtocol = ({ page, name }) => ['core', 'lab'].includes(page) || ['RaftEvent', 'TraceEvent'].includes(name)

const needsDescription = (item, member) => {
  if (member.isOption) return true
  if (member.isVariant) return isOfEvents(item.name) && !isOfProtocol(item) && (item.isExported || /(?:Event|Error)$/.test(item.name))
  if (!item.isExported || isOfProtocol(item)) return false
  // One object with several tags has no other place for their meanings.
  if (member.name === '_tag') return isOfEvents(item.name) && member.type.isUnion()
  if (selfEvident.has(member.name)) return false
  // A type with methods or streams is a server or a handle, and not plain data.
  return item.name === 'ReplicaHealth' || item.members.some(({ isAction }) => isAction)
}

/** Without a `signal`, nothing aborts a call. That needs no sentence. */
const needsDefault = ({ isOption, isOptional, name }) => isOption && isOptional && name !== 'signal'

const commentsOf = ({ forms }) => forms.map(({ comment }) => comment)

const gapOf = (name, part, comments, isNeeded) => {
  const missing = [
    ...(isNeeded && !comments.some(descriptionIn) ? ['no description'] : []),
    ...(needsDefault(part) && !comments.some(statesDefault) ? ['no sentence that begins with "Default"'] : []),
  ]
  return missing.length === 0 ? [] : [{ name, node: part.node, missing }]
}

const gapsOf = (item) => [
  ...gapOf(item.name, item, commentsOf(item), item.isExported),
  ...item.members.flatMap((member) => {
    const name = `${item.name}.${member.name}`
    const ofFields = item.isExported ? member.fields : []
    const isMet = item.isExported || !member.isOption || item.name.endsWith('Options')
    return [
      ...(isMet ? gapOf(name, member, commentsOf(member), needsDescription(item, member)) : []),
      ...ofFields.flatMap((field) => gapOf(`${name}.${field.name}`, field, [field.comment], field.isOption)),
    ]
  }),
]

/** One line for each declaration with a gap, also if several types have that declaration. */
export const gapsIn = (root, items) =>
  [...Map.groupBy(items.flatMap(gapsOf), ({ node }) => node)]
    .map(([node, gaps]) => {
      const source = node.getSourceFile()
      const { line } = source.getLineAndCharacterOfPosition(node.getStart())
      const missing = new Set(gaps.flatMap((gap) => gap.missing))
      return `${relative(root, source.fileName)}:${line + 1} ${gaps[0].name}: ${[...missing].join(', and ')}`
    })
    .toSorted(new Intl.Collator('en', { numeric: true }).compare)
