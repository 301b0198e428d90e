import { from, lastValueFrom, mergeMap } from 'rxjs'
import { ArchiveError } from '../../../../src/products/store/archive/archiveError.js'
import {
  basePrefix,
  isBase,
  type ListedObject,
  parseListing,
  segmentPrefix,
  segmentsAfter,
} from '../../../../src/products/store/archive/names.js'
import { messageOf } from '../../../storage/disk/errors.js'
import { callOnce, callWithRetries, hasCode, type SinkCallContext } from './calls.js'
import { type ArchiveSink, type SinkCallOptions, withLimit } from './sink.js'

/* How a reader lists and gets objects. It tells a sink that fails from an object that is missing. */

export interface SinkAccess extends SinkCallContext {
  readonly sink: ArchiveSink
  /** Receives the number of objects that a running listing has found. */
  readonly onListed?: (count: number) => void
}

/** The sink has failed, which says nothing about the objects in it. */
export class SinkFailure extends ArchiveError {}

/** An object has left the sink since it was listed. */
export class MissingObject extends ArchiveError {}

/** The sink keeps failing for this object, and delivers others. It may be unable to decrypt it, or lack a right. */
export class WithheldObject extends ArchiveError {}

/** Calls the sink, with retries and a time limit. `failure` begins the message of the error. */
export const askSink = <T>(access: SinkAccess, failure: string, call: (options: SinkCallOptions) => Promise<T>): Promise<T> =>
  callWithRetries(access, call).catch((error: unknown) => {
    throw access.signal?.aborted === true ? error : new SinkFailure('Unreadable', `${failure}: ${messageOf(error)}`)
  })

export const listObjects = (access: SinkAccess, prefix: string, after = '', limit?: number): Promise<ReadonlyArray<ListedObject>> =>
  askSink(access, 'The archive cannot be listed', (options) => {
    const onProgress = (count: number): void => {
      options.onProgress?.(count)
      access.onListed?.(count)
    }
    return access.sink.list(prefix, after, withLimit(access.sink, { ...options, onProgress }, limit))
  })

/** Returns the first name after another one. */
export const findFirstName = async (access: SinkAccess, prefix: string, after = ''): Promise<string | undefined> =>
  (await listObjects(access, prefix, after, 1)).map(({ name }) => name).sort()[0]

async function* findHistories(access: SinkAccess, prefix: string): AsyncGenerator<string, void> {
  for (let name = await findFirstName(access, prefix); name !== undefined;) {
    const [history = ''] = name.split('/')
    yield history
    // The digit 0 follows the slash, so this skips the rest of the folder.
    name = await findFirstName(access, prefix, name === history ? name : `${history}0`)
  }
}

const parallelListings = 16
const bucketPageLength = 1_000
const chainsPerPart = 10

/** Lists a whole bucket. Each page costs a round trip, so it lists several parts at once, which bases separate. */
export const listInParallel = async ({ onListed, ...access }: SinkAccess): Promise<ReadonlyArray<ListedObject>> => {
  const borders = ['']
  for await (const history of findHistories(access, '')) {
    const bases = parseListing(await listObjects(access, basePrefix(history)))
    borders.push(...bases.filter((_, at) => (at + 1) % chainsPerPart === 0).map(({ index }) => segmentsAfter(history, index)))
  }
  const found: ListedObject[] = []
  const listPart = async (after: string, end: string | undefined): Promise<void> => {
    const page = (await listObjects(access, '', after, bucketPageLength)).filter(({ name }) => end === undefined || name <= end)
    found.push(...page)
    onListed?.(found.length)
    if (page.length >= bucketPageLength)
      await listPart(
        page.reduce((last, { name }) => (name > last ? name : last), after),
        end,
      )
  }
  await lastValueFrom(from(borders).pipe(mergeMap((after, at) => listPart(after, borders[at + 1]), parallelListings)))
  return found
}

/** Lists the newest base of each history under a prefix, and the segments from its entry on. */
export const listNewestChains = async (access: SinkAccess, prefix: string): Promise<ReadonlyArray<ListedObject>> => {
  const listings: ReadonlyArray<ListedObject>[] = []
  for await (const history of findHistories(access, prefix)) {
    const bases = await listObjects(access, basePrefix(history))
    const newest = parseListing(bases).filter(isBase).at(-1)
    const after = newest === undefined ? '' : segmentsAfter(history, newest.index - 1)
    listings.push(
      bases.filter((base) => base.name >= (newest?.name ?? '')),
      await listObjects(access, segmentPrefix(history), after),
    )
  }
  return listings.flat()
}

const deliversAny = async (access: SinkAccess, objects: ReadonlyArray<ListedObject>): Promise<boolean> => {
  for (const { name } of objects) {
    const data = await callOnce(access, (options) => access.sink.get(name, options)).catch(() => null)
    if (data !== null) return true
  }
  return false
}

/**
 * A sink may reject in any words. So a listing decides whether the object is missing, and after the last retry the
 * `others` decide whether the whole sink fails.
 */
export const getObject = async (access: SinkAccess, name: string, others: ReadonlyArray<ListedObject>): Promise<Uint8Array> => {
  const { sink } = access
  const isListed = async (options: SinkCallOptions): Promise<boolean> =>
    (await sink.list(name.replace(/[^/]*$/, ''), name.slice(0, -1), withLimit(sink, options, 1))).some((object) => object.name === name)
  const getIfPresent = async (options: SinkCallOptions): Promise<Uint8Array | null> => {
    try {
      return await sink.get(name, options)
    } catch (error) {
      if (hasCode(error, 'NoSuchKey') || !(await isListed(options).catch(() => true))) return null
      throw error
    }
  }
  const data = await callWithRetries(access, getIfPresent).catch(async (error: unknown) => {
    if (await deliversAny(access, others)) throw new WithheldObject('Unreadable', `The object ${name} cannot be read: ${messageOf(error)}`)
    if (access.signal?.aborted === true) throw access.signal.reason
    throw new SinkFailure('Unreadable', `The sink fails to deliver ${name}. Try again when the sink works. Its error: ${messageOf(error)}`)
  })
  if (data === null) throw new MissingObject('Unreadable', `The object ${name} cannot be read: it is no longer in the archive.`)
  return data
}
