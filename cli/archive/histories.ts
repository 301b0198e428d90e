import { from, mergeMap } from 'rxjs'
import type { ArchiveHistory, Inventory } from '../../src/products/store/archive/ranges.js'
import { dayMs } from '../../src/products/store/archive/writerState.js'
import { askSink } from '../../streams/products/store/archive/access.js'
import { chooseInventory, noArchive } from '../../streams/products/store/archive/openArchive.js'
import { longWork } from '../client/progress.js'
import type { Command } from '../command.js'
import { done, refused } from '../outcome.js'
import { count, counted, size, timeWithZone } from '../view/format.js'
import { accessOf, historiesOf, withArchive } from './place.js'

/* The actions of `rxraft archive` on whole histories. */

export const list: Command = async (call) => {
  const histories = await historiesOf(call)
  if (histories.length === 0) return refused('NoHistory', noArchive)
  const details = histories.map((one) => ({ ...one, ranges: one.ranges.map(({ first, last }) => ({ first, last })) }))
  return done({ histories: details }, `${histories.flatMap(linesOf).join('\n')}\n`)
}

const linesOf = ({ history, ranges, lastIndex, version, bytes, incomplete }: ArchiveHistory): ReadonlyArray<string> => [
  `${history}  version ${version}  ${size(bytes)}`,
  ...(ranges.length === 0 ? ['  It has no base, so it reaches no moment.'] : []),
  ...ranges.flatMap(({ first, last }, at) => [
    `  ${timeWithZone(first.timeMs)} to ${timeWithZone(last.timeMs)}  entries ${first.index} to ${last.index}`,
    ...(last.index < lastIndex ? [`  gap: entries ${last.index + 1} to ${ranges[at + 1]?.first.index ?? lastIndex}`] : []),
  ]),
  ...incomplete.map((name) => `  incomplete: ${name}`),
]

export const verify: Command = (call) =>
  withArchive(call, async (archive) => {
    const { history, lastIndex, ranges } = archive
    const first = ranges[0]?.first ?? null
    const problems: string[] = []
    let hashes = 0
    for await (const finding of archive.verify()) {
      if (finding._tag === 'Problem') problems.push(finding.message)
      else hashes++
    }
    const details = { history, first, lastIndex, hashes, problems }
    if (first === null || problems.length > 0) return refused('NotWhole', [`${history} is not whole.`, ...problems].join('\n'), details)
    // The loss of the oldest chain or the newest objects leaves no gap, so only these times show it.
    const reach = `from ${timeWithZone(first.timeMs)} to ${timeWithZone(ranges.at(-1)?.last.timeMs ?? first.timeMs)}`
    return done(details, `${history} is whole ${reach}, up to entry ${count(lastIndex)}. Hashes confirm ${counted(hashes, 'state')}.\n`)
  })

/**
 * A running store follows its last change with a base within about a day, and then writes nothing. So only an old
 * change without such a base shows that the writers of a history have stopped.
 */
const findSignOfLife = ({ history, bases, segments }: Inventory, histories: ReadonlyArray<ArchiveHistory>): string | null => {
  if (histories.at(-1)?.history === history) return 'is the newest history'
  const weekAgo = Date.now() - 7 * dayMs
  if ([...bases, ...segments].some(({ timeMs }) => timeMs > weekAgo)) return 'has changed within the last seven days'
  const last = bases.at(-1)
  const isAbandoned = last === undefined || segments.some(({ index, commands }) => index > last.index && commands > 0)
  return isAbandoned ? null : 'ends like the history of an idle store'
}

const parallelDeletes = 8

export const forget: Command = async (call) => {
  const [, , typed = ''] = call.args
  const access = accessOf(call)
  const inventory = await chooseInventory(access, typed)
  const { history, bases, segments, incomplete } = inventory
  const sign = call.options['force'] === true ? null : findSignOfLife(inventory, await historiesOf(call))
  if (sign !== null)
    return refused(
      'InUse',
      `${history} ${sign}, so its cluster may still write to it. \`rxraft status\` names the history of a running cluster. If that cluster is gone, add --force.`,
    )
  const report = longWork(call.io, 'Deleting')
  const objects = [...incomplete, ...segments, ...bases]
  const deletion$ = from(objects).pipe(
    mergeMap(
      ({ name }) => askSink(access, `The object ${name} cannot be deleted`, (options) => access.sink.delete(name, options)),
      parallelDeletes,
    ),
  )
  let deleted = 0
  await deletion$.forEach(() => report(`${count(++deleted)} of ${counted(objects.length, 'object')}`))
  return done({ history, deleted }, `${history} is deleted, with ${counted(deleted, 'object')}.\n`)
}
