import { InvalidOption } from '../../src/options/invalidOption.js'
import { ArchiveError } from '../../src/store/archive/archiveError.js'
import type { ArchiveRange } from '../../src/store/archive/ranges.js'
import { directorySink } from '../../streams/open/archive/directorySink.js'
import { parsePosition } from '../../streams/open/archive/moments.js'
import { type Archive, noArchive, openArchive } from '../../streams/open/archive/openArchive.js'
import { s3Sink } from '../../streams/open/archive/s3Sink.js'
import type { ArchiveSink } from '../../streams/open/archive/sink.js'
import { longWork } from '../client/progress.js'
import { textOption } from '../client/values.js'
import type { CommandCall } from '../command.js'
import { type Outcome, refused } from '../outcome.js'
import { print } from '../print.js'
import { count, timeWithZone } from '../view/format.js'
import { parseTypedTime } from './time.js'

/* What the actions of `rxraft archive` share: the sink of their place, their times, and their refusals. */

export const sinkOf = ({ args: [, place = ''], io: { env } }: CommandCall): ArchiveSink => {
  if (!place.includes('://')) return directorySink(place)
  const {
    AWS_ACCESS_KEY_ID: accessKeyId = '',
    AWS_SECRET_ACCESS_KEY: secretAccessKey = '',
    AWS_SESSION_TOKEN: sessionToken,
    AWS_REGION: region,
  } = env
  if (accessKeyId === '' || secretAccessKey === '')
    throw new InvalidOption('AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY', 'must be set to read a bucket')
  return s3Sink({ url: place, region, credentials: { accessKeyId, secretAccessKey, sessionToken } })
}

/** Opens the history of the command, and shows the progress of long work on it. */
export const withArchive = async (call: CommandCall, use: (archive: Archive<unknown>) => Promise<Outcome>): Promise<Outcome> => {
  const archive = await openArchive(sinkOf(call), { history: textOption(call, 'history') ?? undefined })
  for (const name of archive.incomplete) await print(call.io.stderr, `rxraft: the archive ends before ${name}, which is incomplete\n`)
  const report = longWork(call.io, 'Reading the archive')
  archive.progress$.subscribe((index) => report(`entry ${count(index)} of ${count(archive.lastIndex)}`))
  return use(archive).catch((error: unknown) => {
    if (error instanceof ArchiveError) return refusalOf(error, archive.ranges)
    throw error
  })
}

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

export const refusalOf = ({ reason, problem, candidates }: ArchiveError, ranges: ReadonlyArray<ArchiveRange> = []): Outcome => {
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
