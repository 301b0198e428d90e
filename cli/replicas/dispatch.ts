import { either } from 'fp-ts'
import * as t from 'io-ts'
import { maxRequestBytes } from '../../streams/open/admin/protocol.js'
import { linesOf, UnfitLine } from '../client/lineReader.js'
import { textOption } from '../client/values.js'
import type { Command } from '../command.js'
import type { Io } from '../io.js'
import { type Details, done, type Outcome, refused, usage } from '../outcome.js'
import { print } from '../print.js'
import { count, counted } from '../view/format.js'
import { ask } from './ask.js'
import { withCluster } from './cluster.js'
import { mistakeIn, payloadIn } from './payload.js'

const Reduced = t.intersection([t.type({ index: t.number }), t.partial({ answer: t.unknown })])

/** `rxraft dispatch TYPE [PAYLOAD]`. The replica checks the payload with the schema of its reducer. */
export const dispatch: Command = async (call) => {
  const [type = '', argument] = call.args
  const hasLines = call.options['lines'] === true
  if (hasLines && (argument ?? '-') !== '-')
    return usage('Usage', '--lines takes its payloads from stdin: write < before the name of a file')
  return withCluster(call, async (cluster) => {
    const send: Send = async (payload) => {
      const mistake = payload === null ? null : mistakeIn(payload)
      const request = { _tag: 'Dispatch', type, payload, user: textOption(call, 'as') } as const
      return mistake === null ? ask(cluster, { request, timeoutMs: 10_000, result: Reduced, onResult }) : usage('Usage', mistake)
    }
    if (hasLines) return sendLines(call.io, send)
    const payload = argument === undefined ? either.right(null) : await payloadIn(argument, call.io)
    return either.isLeft(payload) ? payload.left : send(payload.right)
  })
}

type Send = (payload: string | null) => Promise<Outcome>

/** One command after another. It goes on after one that is declined, so that a file can be sent again. */
const sendLines = async (io: Io, send: Send): Promise<Outcome> => {
  const counts = { reduced: 0, declined: 0 }
  const summary = (): string => `${counted(counts.reduced, 'command')} reduced, ${count(counts.declined)} declined.`
  try {
    for await (const { number: line, text } of linesOf(io.stdin, maxRequestBytes)) {
      if (text.trim() === '') continue
      const outcome = await send(text)
      if (outcome._tag !== 'Done' && outcome.reason !== 'Declined')
        return { ...outcome, message: `line ${line}: ${outcome.message}\nBefore it: ${summary()}`, details: { ...counts, line } }
      counts[outcome._tag === 'Done' ? 'reduced' : 'declined']++
      if (outcome._tag !== 'Done') await print(io.stderr, `rxraft: line ${line}: ${outcome.message}\n`)
    }
  } catch (error) {
    if (error instanceof UnfitLine) return refused(error.name, `${error.message}\nBefore it: ${summary()}`, counts)
    throw error
  }
  return counts.declined === 0 ? done(counts, `${summary()}\n`) : refused('Declined', summary(), counts)
}

const onResult = (reduced: t.TypeOf<typeof Reduced>): Outcome => {
  const answer = reduced.answer === undefined ? '' : `${JSON.stringify(reduced.answer, null, 2)}\n`
  return done(reduced as Details, `reduced in entry ${reduced.index}\n${answer}`)
}
