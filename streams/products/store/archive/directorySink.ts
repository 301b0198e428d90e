import { type Dirent, type Stats, statSync } from 'node:fs'
import { mkdir, open, opendir, readFile, rm, stat, statfs } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import { Observable } from 'rxjs'
import { must, optional, whole } from '../../../../src/options/checks.js'
import { checkNames } from '../../../../src/options/names.js'
import { FirstByName } from '../../../../src/products/store/archive/firstByName.js'
import type { ListedObject } from '../../../../src/products/store/archive/names.js'
import { inMiB } from '../../../../src/values/size.js'
import { type WaitOptions, whenAborted } from '../../../base/abort.js'
import { syncDirectory } from '../../../storage/disk/sync.js'
import { type ArchiveSink, type SinkCallOptions, takingLimit } from './sink.js'

/** The options of `directorySink`. */
export interface DirectorySinkOptions {
  /**
   * The sink refuses to write if less space would stay free, to leave room for a log on the same volume. Default: 1
   * GiB, or a quarter of a small volume.
   */
  readonly reserveBytes?: number | undefined
}

const checkPath = must('the path of a directory', (path) => typeof path === 'string' && path !== '' && !path.includes('://'))
const checkName = must('a name within the archive', (name) => typeof name === 'string' && !name.split(/[/\\]/).includes('..'))

/**
 * Keeps an archive in a directory that only this user can read. The replicas may share one, or each have their own.
 * Each listing reads all names of a folder, so prefer a bucket for a `keepMs` of many weeks. Throws `InvalidOption`.
 */
export const directorySink = (path: string, options: DirectorySinkOptions = {}): ArchiveSink =>
  createSink(path, options, (file) => stat(file).catch(ignoreMissing))

/** Lists several times as fast, but blocks its process meanwhile. So it suits the command, and no replica. */
export const blockingDirectorySink = (path: string): ArchiveSink =>
  createSink(path, {}, (file) => statSync(file, { throwIfNoEntry: false }) ?? null)

type Enqueue = <T>(call: () => Promise<T>, options?: WaitOptions) => Promise<T>

type StatFile = (file: string) => Promise<Stats | null> | Stats | null

const createSink = (path: string, options: DirectorySinkOptions, statFile: StatFile): ArchiveSink => {
  checkPath('path', path)
  checkNames(options, ['reserveBytes'])
  optional(whole(0))('reserveBytes', options.reserveBytes)
  const root = resolve(path)
  const fileOf = (name: string): string => {
    checkName('name', name)
    return join(root, name)
  }
  const enqueue = createCallQueue()
  return {
    put: (name, bytes, wait) => enqueue(() => writeDurably(fileOf(name), bytes, options), wait),
    get: (name, wait) => enqueue(() => readFile(fileOf(name)), wait),
    list: takingLimit<ArchiveSink['list']>((prefix, after, wait) => listFiles({ root, statFile, enqueue }, { ...wait, prefix, after })),
    delete: (name, wait) => enqueue(() => rm(fileOf(name), { force: true }), wait),
  }
}

/**
 * Runs one call at a time. No signal aborts a file call, so retries on a hung mount would fill the thread pool that the
 * log needs. An aborted call rejects at once. It leaves the queue if it has not begun, and otherwise keeps its turn.
 */
export const createCallQueue = (): Enqueue => {
  const waiting = new Set<() => Promise<void>>()
  let running: Promise<void> | null = null
  const runNext = (): void => {
    const [next] = waiting
    if (next !== undefined) waiting.delete(next)
    running = next?.().then(runNext) ?? null
  }
  return (call, options) =>
    new Promise((fulfil, reject) => {
      const run = (): Promise<void> =>
        Promise.resolve()
          .then(call)
          .then(fulfil, reject)
          .finally(() => listening.unsubscribe())
      waiting.add(run)
      const listening = whenAborted(options?.signal).subscribe((cause) => {
        waiting.delete(run)
        reject(new Error('The call was aborted.', { cause }))
      })
      if (running === null) runNext()
    })
}

const writeDurably = async (file: string, bytes: Uint8Array, { reserveBytes }: DirectorySinkOptions): Promise<void> => {
  const folder = dirname(file)
  const made = await mkdir(folder, { recursive: true, mode: 0o700 })
  if (made !== undefined) for (let child = folder; child.length >= made.length; child = dirname(child)) await syncDirectory(dirname(child))
  const { bsize, blocks, bavail } = await statfs(folder)
  const reserve = reserveBytes ?? Math.min(2 ** 30, (bsize * blocks) / 4)
  // Some network file systems report no size.
  if (blocks > 0 && bsize * bavail - bytes.length < reserve)
    throw new Error(`${folder} has ${inMiB(bsize * bavail)} free, and ${inMiB(reserve)} must stay free (reserveBytes). Free some space.`)
  const handle = await open(file, 'wx', 0o600)
  try {
    await handle.writeFile(bytes)
    await handle.sync()
  } catch (error) {
    await rm(file, { force: true })
    throw error
  } finally {
    await handle.close()
  }
  await syncDirectory(folder)
}

/** A name has a history, a kind and a file. Deeper folders are not searched. */
const maxDepth = 3

/**
 * A folder is read in pieces of this many names, so a large one neither blocks the process nor fills its heap. Each
 * piece waits for a turn of a busy replica, so smaller pieces would delay its uploads.
 */
const namesPerRead = 8_192

const namesPerReport = 1_024

type Search = SinkCallOptions & { readonly prefix: string; readonly after: string }

/** Reads a folder piece by piece. It uses callbacks, because a promise for each name costs more than the reading. */
const readFolder = async (path: string, onEntry: (entry: Dirent) => void): Promise<void> => {
  const folder = await opendir(path, { bufferSize: namesPerRead }).catch(ignoreMissing)
  if (folder === null) return
  const entry$ = new Observable<Dirent>((subscriber) => {
    const onRead = (error: Error | null, entry: Dirent | null): void => {
      if (error !== null) subscriber.error(error)
      else if (entry === null) subscriber.complete()
      else subscriber.next(entry)
      if (!subscriber.closed) folder.read(onRead)
    }
    folder.read(onRead)
  })
  await entry$.forEach(onEntry).finally(() => folder.close())
}

const findNames = async (
  root: string,
  { prefix, after, limit = Infinity, onProgress }: Search,
): Promise<ReadonlyArray<{ readonly name: string }>> => {
  const first = new FirstByName(limit)
  let read = 0
  const visit = async (folder: string, depth: number): Promise<void> => {
    if (depth > maxDepth || folder === 'lost+found/' || !(folder.startsWith(prefix) || prefix.startsWith(folder))) return
    if (folder < after && !after.startsWith(folder)) return
    // Most files are left out, so their names are compared without the folder.
    const filePrefix = prefix.slice(folder.length)
    const afterFile = after.startsWith(folder) ? after.slice(folder.length) : ''
    const files = new FirstByName(limit)
    const folders: string[] = []
    await readFolder(join(root, folder), (entry) => {
      if (entry.isDirectory()) folders.push(`${folder}${entry.name}/`)
      else if (entry.name > afterFile && entry.name.startsWith(filePrefix)) files.add(entry)
      if (++read % namesPerReport === 0) onProgress?.(0)
    })
    for (const { name } of files.sorted()) first.add({ name: folder + name })
    for (const child of folders.sort()) if (first.hasRoomFor(child)) await visit(child, depth + 1)
  }
  await visit('', 1)
  return first.sorted()
}

interface Place {
  readonly root: string
  readonly statFile: StatFile
  readonly enqueue: Enqueue
}

/** Each size waits for a turn of a busy replica. So an upload may pass a long listing after this many sizes. */
const sizesPerCall = 64

const listFiles = async (place: Place, search: Search): Promise<ReadonlyArray<ListedObject>> => {
  const { root, statFile, enqueue } = place
  const names = await enqueue(() => findNames(root, search), search)
  const found: ListedObject[] = []
  const addSizes = async (from: number): Promise<void> => {
    for (const { name } of names.slice(from, from + sizesPerCall)) {
      const file = await statFile(`${root}/${name}`)
      if (file !== null && found.push({ name, bytes: file.size }) % namesPerReport === 0) search.onProgress?.(found.length)
    }
  }
  for (let from = 0; from < names.length; from += sizesPerCall) await enqueue(() => addSizes(from), search)
  if (names.length !== search.limit || found.length === names.length) return found
  // Files were deleted meanwhile, and a short listing would say that no others follow.
  return found.concat(await listFiles(place, { ...search, after: names.at(-1)!.name, limit: names.length - found.length }))
}

/** The first upload makes the directory, and another replica may delete a file during a listing. */
const ignoreMissing = (error: NodeJS.ErrnoException): null => {
  if (error.code === 'ENOENT') return null
  throw error
}
