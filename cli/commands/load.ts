import { either } from 'fp-ts'
import { createReadStream } from 'node:fs'
import { stat } from 'node:fs/promises'
import { exit } from 'node:process'
import { lastValueFrom, tap } from 'rxjs'
import { type Client, ClientError } from '../../streams/kv.js'
import { unreadable } from '../../streams/base/text/file.js'
import { type CliProgress, ProgressReporter } from '../client/progress.js'
import { type LineFormat, Reading } from '../client/reading.js'
import { wholeOption } from '../client/values.js'
import { endpointsOf, outcomeOf, withClient } from '../client/withClient.js'
import type { CommandCall, Command } from '../command.js'
import { done, type CliOutcome, refused } from '../outcome.js'
import { count, counted } from '../view/format.js'

/** Long enough for a put that has to wait for several elections. */
const defaultTimeoutMs = 60_000

/** One key per line, with the number of the line as value. The store would refuse a longer key. */
const keys: LineFormat = { maxBytes: 4_096, entryIn: ({ number, text }) => ({ key: text, value: String(number) }) }

/** `rxraft load FILE`: one key per line. */
export const load: Command = (call) => loadLines(call, keys)

/** Puts the entries of a file. */
export const loadLines = async (call: CommandCall, format: LineFormat): Promise<CliOutcome> => {
  const {
    args: [file = ''],
    settings,
    io,
  } = call
  const inFlight = wholeOption(call, 'inFlight', 1_024, { min: 1, max: 65_536 })
  if (either.isLeft(inFlight)) return inFlight.left
  const reading = file === '-' ? either.right(new Reading(io.stdin, null, format)) : await open(file, format)
  if (either.isLeft(reading)) return reading.left
  return withClient({ timeoutMs: defaultTimeoutMs, ...settings }, (client) => loadFrom(reading.right, client, inFlight.right, call))
}

const open = async (file: string, format: LineFormat): Promise<either.Either<CliOutcome, Reading>> => {
  try {
    const found = await stat(file)
    if (found.isDirectory()) return either.left(refused('Unreadable', `${file} is a directory: name a file.`))
    return either.right(new Reading(createReadStream(file), found.size, format))
  } catch (error) {
    return either.left(refused('Unreadable', unreadable(file, error)))
  }
}

const loadFrom = async (reading: Reading, client: Client, maxInFlight: number, { io, settings }: CommandCall): Promise<CliOutcome> => {
  const reporter = new ProgressReporter(io.stderr)
  const beganAt = performance.now()
  let reached = { done: 0, retries: 0 }
  const progress = (): CliProgress => ({ ...reached, part: reading.part(reached.done), elapsedMs: performance.now() - beganAt })
  const interrupts = io.interrupt$.subscribe(() => {
    if (reading.cut !== null) exit(130)
    reading.stop()
  })
  const reported$ = client.load(reading.entries(), { maxInFlight }).pipe(
    tap((now) => {
      reached = now
      reporter.report(progress())
    }),
  )
  try {
    await lastValueFrom(reported$)
    reporter.end()
    const { cut } = reading
    return cut === null
      ? summary(progress())
      : refused(cut.reason, `${cut.message} Before it, ${counted(reached.done, 'key')} went in.`, metrics(progress()))
  } catch (error) {
    reporter.end()
    if (!(error instanceof ClientError)) throw error
    const outcome = outcomeOf(error.reason, endpointsOf(settings))
    const doubt = `${counted(reached.done, 'key')} went in for certain, up to ${count(reading.lines - reached.done)} more may have been: load the file again to be sure.`
    return { ...outcome, message: `${outcome.message} ${doubt}`, details: metrics(progress()) }
  } finally {
    interrupts.unsubscribe()
  }
}

const metrics = ({ done: keys, retries, elapsedMs }: CliProgress) => ({
  keys,
  seconds: Math.round(elapsedMs) / 1_000,
  perSecond: Math.round((keys * 1_000) / Math.max(1, elapsedMs)),
  retries,
})

const summary = (progress: CliProgress): CliOutcome => {
  const details = metrics(progress)
  const { keys, seconds, perSecond, retries } = details
  const repeated = retries === 0 ? '' : `; ${count(retries)} attempts were repeated, and each key was put once`
  return done(details, `${counted(keys, 'key')} in ${seconds} s, ${count(perSecond)} a second${repeated}\n`)
}
