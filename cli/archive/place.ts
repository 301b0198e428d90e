import { existsSync } from 'node:fs'
import { InvalidOption } from '../../src/options/invalidOption.js'
import { ArchiveError } from '../../src/products/store/archive/archiveError.js'
import type { ArchiveHistory, ArchiveRange } from '../../src/products/store/archive/ranges.js'
import { printable } from '../../streams/base/text/printable.js'
import { realClock } from '../../streams/base/time/clock.js'
import { listInParallel, listNewestChains, listObjects, type SinkAccess } from '../../streams/products/store/archive/access.js'
import { blockingDirectorySink } from '../../streams/products/store/archive/directorySink.js'
import { parsePosition } from '../../streams/products/store/archive/moments.js'
import {
  type Archive,
  archiveOf,
  chooseInventory,
  noArchive,
  summarizeHistories,
} from '../../streams/products/store/archive/openArchive.js'
import { isArchiveFault } from '../../streams/products/store/archive/reader.js'
import { s3Sink } from '../../streams/products/store/archive/s3Sink.js'
import type { ArchiveSink } from '../../streams/products/store/archive/sink.js'
import { messageOf } from '../../streams/storage/disk/errors.js'
import { longWork } from '../client/progress.js'
import { textOption } from '../client/values.js'
import type { CommandCall } from '../command.js'
import { type CliOutcome, refused } from '../outcome.js'
import { print } from '../print.js'
import { count, counted, timeWithZone } from '../view/format.js'
import { parseTypedTime } from './time.js'

/* What the actions of `rxraft archive` share: the sink of their place, their times, and their refusals. */

export const isBucket = (place: string): boolean => place.includes('://')

export const sinkAt = (typed: string, env: CommandCall['io']['env']): ArchiveSink => {
  // A shell leaves the CR of a file with CRLF in its variables. A replica may have made that very directory.
  const place = existsSync(typed) ? typed : typed.replace(/\r$/, '')
  if (!isBucket(place)) return blockingDirectorySink(place)
  const {
    AWS_ACCESS_KEY_ID: accessKeyId = '',
    AWS_SECRET_ACCESS_KEY: secretAccessKey = '',
    AWS_SESSION_TOKEN: sessionToken,
    AWS_REGION: region,
  } = env
  if (accessKeyId === '' || secretAccessKey === '')
    throw new InvalidOption('AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY', 'must be set to read a bucket')
  return s3Sink({ url: place, region: region === '' ? undefined : region, credentials: { accessKeyId, secretAccessKey, sessionToken } })
}

/** The sink of the command. Long listings and retries show on stderr. */
export const accessOf = (call: CommandCall): SinkAccess => {
  const reportListing = longWork(call.io, 'Listing the archive')
  const reportRetry = longWork(call.io, 'Waiting for the sink')
  return {
    sink: sinkAt(call.args[1] ?? '', call.io.env),
    scheduler: realClock,
    onListed: (objects) => reportListing(objects === 0 ? 'searching its folders' : counted(objects, 'object')),
    onRetry: (error) => reportRetry(printable(messageOf(error))),
  }
}

/** A directory is listed in one call, because each call reads all its names. */
export const historiesOf = (call: CommandCall): Promise<ReadonlyArray<ArchiveHistory>> =>
  summarizeHistories(accessOf(call), isBucket(call.args[1] ?? '') ? listInParallel : listObjects)

type Use = (archive: Archive<unknown>) => Promise<CliOutcome>

const open = async (call: CommandCall, list?: typeof listNewestChains): Promise<Archive<unknown>> => {
  const access = accessOf(call)
  const archive = archiveOf(access, await chooseInventory(access, textOption(call, 'history') ?? undefined, list))
  for (const name of archive.incomplete) await print(call.io.stderr, `rxraft: the archive ends before ${name}, which is incomplete\n`)
  const report = longWork(call.io, 'Reading the archive')
  archive.progress$.subscribe((index) => report(`entry ${count(index)} of ${count(archive.lastIndex)}`))
  return archive
}

/** Opens the history of the command, and shows the progress of long work on it. */
export const withArchive = async (call: CommandCall, use: Use): Promise<CliOutcome> => {
  const archive = await open(call)
  return use(archive).catch((error: unknown) => {
    if (error instanceof ArchiveError) return refusalOf(error, archive.ranges)
    throw error
  })
}

/** Opens only the newest chain, which spares a long listing. If that chain has a fault, an older one may stand in. */
export const withNewestChain = async (call: CommandCall, use: Use): Promise<CliOutcome> =>
  use(await open(call, listNewestChains)).catch((error: unknown) => {
    if (isArchiveFault(error)) return withArchive(call, use)
    throw error
  })

/** Reads the time in an option, and prints it back with its zone. */
export const timeOption = (call: CommandCall, name: string): number | undefined => {
  const typed = textOption(call, name)
  if (typed === null) return undefined
  const time = parseTypedTime(`--${name}`, typed, Date.now())
  call.io.stderr.write(`rxraft: --${name} is ${timeWithZone(time)}\n`)
  return time
}

/** Checks the position in an option, so that a refusal names the flag. */
export const positionOption = (call: CommandCall, name: string): string | undefined => {
  const typed = textOption(call, name) ?? undefined
  if (typed !== undefined) parsePosition(`--${name}`, typed)
  return typed
}

export const refusalOf = ({ reason, problem, candidates }: ArchiveError, ranges: ReadonlyArray<ArchiveRange> = []): CliOutcome => {
  const flags = candidates
    .flatMap((moment) => Object.entries(moment))
    .map(([name, value]) => (value === true ? `--${name}` : `--${name} ${String(value)}`))
  const reach = ranges.map(({ first, last }) => `It reaches from ${timeWithZone(first.timeMs)} to ${timeWithZone(last.timeMs)}.`)
  const lines = [
    problem,
    ...(reason === 'NoHistory' && problem !== noArchive ? ['`rxraft archive list` shows the histories, and --history chooses one.'] : []),
    ...(reason === 'OutOfReach' ? reach : []),
    ...(flags.length > 0 ? [`A backup is possible with ${flags.join(' or ')}.`] : []),
  ]
  return refused(reason, lines.join('\n'), { candidates: flags })
}
