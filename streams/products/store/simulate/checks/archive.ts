import { ArchiveError } from '../../../../../src/products/store/archive/archiveError.js'
import { isBase, isSegment, parseListing, parseName } from '../../../../../src/products/store/archive/names.js'
import { maxClockSkewMs } from '../../../../../src/products/store/lead/clockVerdict.js'
import type { State } from '../../../../../src/values/state.js'
import { memorySink } from '../../archive/memorySink.js'
import { type Archive, listHistories, openArchive } from '../../archive/openArchive.js'
import { resolvedArchive } from '../../archive/options.js'
import { type Cluster, progressWithinMs } from '../cluster/cluster.js'
import { messageOf } from '../../../../testing/runtime/story.js'
import { differenceText } from './difference.js'
import { isEqual } from './fingerprint.js'
import type { Change, History } from './history.js'

/**
 * The rule `archive`, which is checked after the faults, with the reader that users have. `clockErrorMs` is the most by
 * which a clock was wrong.
 */
export const checkArchive = async (cluster: Cluster, clockErrorMs: number): Promise<void> => {
  const { app, bucket, checks, operator, run } = cluster
  const { everyMs, keepMs } = resolvedArchive({ ...app.archive, sink: memorySink() })
  const { index, position } = checks.history.last
  const findLate = (): ReadonlyArray<string> =>
    cluster.servers.flatMap(({ id, running }) => {
      const health = running?.store.health().archive
      const isSaved = health?.problem === null && Number.parseInt(health.position ?? '') >= index
      return isSaved ? [] : `${id} has not archived ${position}: ${JSON.stringify(health)}`
    })
  try {
    if (!(await operator.until(() => findLate().length === 0, progressWithinMs + 3 * everyMs))) throw new Error(findLate().join(' '))
    checkDeletions(cluster, keepMs - (clockErrorMs === 0 ? 0 : 2 * clockErrorMs + maxClockSkewMs))
    // The replicas go on writing and deleting meanwhile.
    for (const objects of [new Map(bucket.objects), new Map(bucket.written)]) {
      const reached = await checkMoments(cluster, objects, clockErrorMs)
      if (reached < index) throw new Error(`The health says that the archive has entry ${index}, but it ends at ${reached}.`)
    }
  } catch (error) {
    run.story.fail('archive', messageOf(error), error)
  }
}

const checkDeletions = ({ bucket }: Cluster, keepMs: number): void => {
  for (const [name, deletedAt] of bucket.deletedAt) {
    const object = parseName(name)!
    const { changes } = bucket.histories.get(object.history)!
    const isRecent = isSegment(object) && changes.some(({ index, now }) => index <= object.index && (now ?? 0) > deletedAt - keepMs)
    if (isRecent) throw new Error(`${name} was deleted before its changes had expired.`)
  }
}

/** Compares each moment that these objects offer with the truth. Returns the last entry of the present history. */
const checkMoments = async (
  { bucket, checks, operator: { scheduler } }: Cluster,
  objects: Map<string, Uint8Array>,
  clockErrorMs: number,
): Promise<number> => {
  const sink = memorySink(objects)
  let reached = 0
  for (const { history, ranges } of await listHistories(sink, { scheduler })) {
    const truth = bucket.histories.get(history)!
    const archive = await openArchive(sink, { history, scheduler })
    for (const { first, last } of ranges) {
      const start = await archive.stateAt({ index: first.index })
      const end = await archive.stateAt({ index: last.index })
      const states = new Map<number, State>()
      for await (const { index, state } of archive.changes({ after: start.position, until: end.position })) states.set(index, state)
      for (const [index, state] of states) checkState(truth, index, state)
      for (const { index, state } of [start, end]) checkState(truth, index, state)
      const commands = truth.changes.filter(({ index, command }) => command !== null && first.index < index && index <= last.index)
      if (commands.length > 0) await checkLookups(archive, truth, commands[commands.length >> 1]!, clockErrorMs)
      if (truth === checks.history) reached = last.index
    }
  }
  for (const base of parseListing(await sink.list('', '')).filter(isBase)) {
    const archive = await openArchive(memorySink(new Map([[base.name, objects.get(base.name)!]])), { scheduler })
    checkState(bucket.histories.get(base.history)!, base.index, (await archive.stateAt({ latest: true })).state)
  }
  return reached
}

/** Looks a change up by its position, and by its time if no clock was wrong. */
const checkLookups = async (archive: Archive<State>, truth: History, change: Change, clockErrorMs: number): Promise<void> => {
  const { index, position, now } = change
  checkState(truth, index - 1, (await archive.stateAt({ before: position })).state)
  if (now === null || clockErrorMs > 0) return
  const found = await archive.stateAt({ at: now }).catch((error: unknown) => {
    // A base can have a later time than a change that was in flight, so a refusal may be right.
    if (error instanceof ArchiveError && error.candidates.length > 0) return null
    throw error
  })
  if (found === null) return
  const hasLaterChange = truth.changes.some((other) => other.index <= found.index && (other.now ?? 0) > now)
  if (found.index < index || hasLaterChange) throw new Error(`The time of ${position} leads to entry ${found.index}.`)
  checkState(truth, found.index, found.state)
}

const checkState = (truth: History, index: number, state: State): void => {
  const expected = truth.stateAt(index)
  if (!isEqual(expected, state)) throw new Error(`The archive has another state after entry ${index}:\n${differenceText(expected, state)}`)
}
