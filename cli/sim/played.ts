import { either } from 'fp-ts'
import { closeSync, openSync, readSync } from 'node:fs'
import { Groups } from '../../streams/testing/playground/groups.js'
import { maxCharacters, scriptOf } from '../../streams/testing/playground/text.js'
import { textIn, unreadable } from '../../streams/base/text/file.js'
import { flagOf } from '../client/values.js'
import type { CommandCall } from '../command.js'
import { done, type CliOutcome, refused, usage } from '../outcome.js'

/** Reads a file that is no longer than a script may be. Left: why not, as a sentence. */
const read = (file: string): either.Either<string, string> => {
  const bytes = Buffer.alloc(maxCharacters + 1)
  const open = openSync(file, 'r')
  try {
    let length = 0
    for (let count = -1; count !== 0; length += count) count = readSync(open, bytes, length, bytes.length - length, null)
    if (length > maxCharacters) throw new Error(`it has more than ${maxCharacters} bytes, and a script has fewer`)
    return textIn(file, bytes.subarray(0, length))
  } finally {
    closeSync(open)
  }
}

/** Options that go with a run of the playground. */
const fitting = ['link', 'script', 'json', 'config']

const given = ({ options }: CommandCall): either.Either<CliOutcome, string> => {
  const [other] = Object.keys(options).filter((name) => options[name] !== undefined && !fitting.includes(name))
  if (other !== undefined) return either.left(usage('Usage', `${flagOf(other)} does not go with a run of the playground: leave it out`))
  const { link, script: file } = options
  if (link !== undefined && file !== undefined) return either.left(usage('Usage', '--link and --script are one run each: leave one out'))
  if (link !== undefined) return either.right(String(link))
  const text = either.flatten(
    either.tryCatch(
      () => read(String(file)),
      (error) => unreadable(String(file), error),
    ),
  )
  return either.mapLeft((why: string) => refused('ScriptUnusable', why))(text)
}

/** Runs what a link or a file of the playground says. Null if there is neither. */
export const played = (call: CommandCall): CliOutcome | null => {
  if (call.options['link'] === undefined && call.options['script'] === undefined) return null
  const text = given(call)
  if (either.isLeft(text)) return text.left
  const script = scriptOf(text.right)
  if (either.isLeft(script)) return usage('InvalidScript', `This is not a run of the playground. ${script.left.message}`)
  const { seed, untilMs, actions } = script.right
  const playing = new Groups(script.right)
  playing.runUntil(untilMs)
  const { hash, steps, violation, runs } = playing
  const leaders = runs.flatMap(({ leader }) => leader?.id ?? [])
  const details = {
    seed,
    hash,
    simulatedMs: untilMs,
    steps,
    actions: actions.length,
    leader: leaders[0] ?? null,
    ...(runs.length > 1 && { leaders }),
  }
  if (violation !== null) return refused('Violation', `At ${violation.at} ms: ${violation.name}\n${violation.message}`, details)
  const leads = leaders.length === 0 ? 'no leader' : `${leaders.join(', ')} ${leaders.length === 1 ? 'leads' : 'lead'}`
  return done(details, `seed ${seed}  hash ${hash}  ${untilMs} ms  ${steps} steps  ${actions.length} actions  ${leads}\n`)
}
