import { either } from 'fp-ts'
import { onOneClock } from '../../streams/testing/picture/oneClock.js'
import { maxMessages, RecordedRun, severalClocks } from '../../streams/testing/picture/recorded.js'
import type { Span } from '../../streams/testing/scenario/row.js'
import { fromNdjson } from '../../streams/testing/trace/line.js'
import { lineOf } from '../../streams/testing/trace/lineOf.js'
import { readText } from '../../streams/base/text/file.js'
import { wholeOption } from '../client/values.js'
import type { Command, CommandCall } from '../command.js'
import { done, type CliOutcome, refused, usage } from '../outcome.js'
import { simSettings } from '../sim/options.js'
import { runOptionsOf, runSeed } from '../sim/run.js'
import { count } from '../view/format.js'

/** A run that was read or simulated. */
interface Recorded {
  readonly run: RecordedRun
  readonly title: string
  /** True if it ends with a violation. Then its end is what matters. */
  readonly isFailed: boolean
}

/** `rxraft draw`: a part of a simulation or of a trace as SVG. */
export const draw: Command = async (call) => {
  const fromMs = wholeOption(call, 'from', 0)
  const untilMs = wholeOption(call, 'to', Number.POSITIVE_INFINITY)
  if (either.isLeft(fromMs)) return fromMs.left
  if (either.isLeft(untilMs)) return untilMs.left
  const span = { fromMs: fromMs.right, untilMs: untilMs.right }
  if (span.untilMs <= span.fromMs) return usage('Usage', `--to is ${span.untilMs}, not a time after --from, which is ${span.fromMs}`)
  const recorded = await recordedIn(call, span)
  return either.isLeft(recorded) ? recorded.left : pictureOf(recorded.right, call.options['from'] === undefined)
}

const recordedIn = async (call: CommandCall, span: Span): Promise<either.Either<CliOutcome, Recorded>> => {
  const { args, options } = call
  const [file] = args
  if (file === undefined && options['seed'] === undefined)
    return either.left(usage('Usage', 'Say what to draw: a file with a trace, or a simulation with --seed <N>'))
  if (file === undefined) return simulated(call, span)
  const [other] = ['seed', 'forMs', 'workload', 'servers', 'opsPerSecond', 'clients', 'disk', 'faults'].filter((name) => name in options)
  if (other !== undefined)
    return either.left(usage('Usage', `A trace is drawn as it is: leave out ${file}, or the options of a simulation`))
  return read(file, span)
}

const simulated = async (call: CommandCall, span: Span): Promise<either.Either<CliOutcome, Recorded>> => {
  const settings = simSettings(call)
  if (either.isLeft(settings)) return settings
  const seed = settings.right.seed!
  const run = new RecordedRun(span)
  const { violation } = await runSeed(seed, runOptionsOf(settings.right), (step, at) => run.see(lineOf({ ...step, at })))
  const title = `Seed ${seed}${violation === null ? '' : `: ${violation.name}, at ${violation.at} ms`}`
  return either.right({ run, title, isFailed: violation !== null })
}

const read = async (file: string, span: Span): Promise<either.Either<CliOutcome, Recorded>> => {
  const text = await readText(file)
  if (either.isLeft(text)) return either.left(refused('Unreadable', text.left))
  const lines = fromNdjson(text.right)
  if (either.isLeft(lines))
    return either.left(
      refused(
        'NoTrace',
        `Line ${lines.left.line} of ${file} is not a line of a trace (${lines.left.why}): \`toNdjson\` of rxraft/testing writes them.`,
      ),
    )
  const inOneTime = onOneClock(lines.right)
  const why = severalClocks(inOneTime)
  return why === null
    ? either.right({ run: RecordedRun.of(inOneTime, span), title: file, isFailed: false })
    : either.left(refused('SeveralClocks', `${file}: ${why}`))
}

const pictureOf = ({ run, title, isFailed }: Recorded, isOpen: boolean): CliOutcome => {
  const { span, messages } = run
  const { fromMs, untilMs } = span
  if (untilMs <= fromMs) return refused('NothingThere', `The run ends at ${untilMs} ms: choose an earlier --from.`)
  const part = run.part(isFailed && isOpen)
  if (part.fromMs !== fromMs || part.untilMs !== untilMs)
    return refused(
      'TooLong',
      `From ${fromMs} to ${untilMs} ms there are ${count(messages)} messages, and a picture has room for ${maxMessages}: try --from ${part.fromMs} --to ${part.untilMs}.`,
      { ...part, messages },
    )
  const svg = run.draw(title)
  return done({ ...span, messages, svg }, svg)
}
