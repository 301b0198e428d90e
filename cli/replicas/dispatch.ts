import { either } from 'fp-ts'
import * as t from 'io-ts'
import { addAbortSignal } from 'node:stream'
import { take } from 'rxjs'
import { maxRequestBytes } from '../../streams/replica/admin/protocol.js'
import { linesOf, UnfitLine } from '../client/lineReader.js'
import { textOption } from '../client/values.js'
import type { Command } from '../command.js'
import type { Io } from '../io.js'
import { type Details, done, type CliOutcome, refused, usage } from '../outcome.js'
import { print } from '../print.js'
import { count, counted } from '../view/format.js'
import { ask } from './ask.js'
import { withCluster } from './cluster.js'
import { KeptConnection } from './connection.js'
import { mistakeIn, payloadIn } from './payload.js'

const Reduced = t.intersection([t.type({ index: t.number }), t.partial({ answer: t.unknown })])

/** `rxraft dispatch TYPE [PAYLOAD]`. The replica checks the payload with the schema of its reducer. */
export const dispatch: Command = async (call) => {
  const [type = '', argument] = call.args
  const hasLines = call.options['lines'] === true
  if (hasLines && (argument ?? '-') !== '-')
    return usage('Usage', '--lines takes its payloads from stdin: write < before the name of a file')
  return withCluster(call, async (cluster) => {
    const kept = new KeptConnection()
    const send: Send = async (payload) => {
      const mistake = payload === null ? null : mistakeIn(payload, hasLines ? 'line' : argument === '-' ? 'stdin' : 'argument')
      const request = { _tag: 'Dispatch', type, payload, user: textOption(call, 'as') } as const
      return mistake === null ? ask(cluster, { request, timeoutMs: 10_000, result: Reduced, onResult, kept }) : usage('Usage', mistake)
    }
    try {
      if (hasLines) return await sendLines(call.io, send)
      const payload = argument === undefined ? either.right(null) : await payloadIn(argument, call.io)
      return either.isLeft(payload) ? payload.left : await send(payload.right)
    } finally {
      kept.close()
    }
  })
}

type Send = (payload: string | null) => Promise<CliOutcome>

/**
 * One command after another. It goes on after one that is declined, so that a file can be sent again. A signal lets
 * the command in flight end, so that the count is exact. A second one has its usual effect.
 */
const sendLines = async (io: Io, send: Send): Promise<CliOutcome> => {
  const counts = { reduced: 0, declined: 0 }
  const summary = (): string => `${counted(counts.reduced, 'command')} reduced, ${count(counts.declined)} declined.`
  /** The first line that has no outcome. */
  let line = 1
  const interrupting = new AbortController()
  const { signal } = interrupting
  const listening = io.interrupt$.pipe(take(1)).subscribe(() => {
    interrupting.abort()
    void print(io.stderr, `rxraft: stopping at line ${line}\n`)
  })
  try {
    for await (const { number, text } of linesOf(addAbortSignal(signal, io.stdin), maxRequestBytes)) {
      signal.throwIfAborted()
      if (text.trim() === '') continue
      line = number
      const outcome = await send(text)
      if (outcome._tag !== 'Done' && outcome.reason !== 'Declined')
        return { ...outcome, message: `line ${line}: ${outcome.message}\nBefore it: ${summary()}`, details: { ...counts, line } }
      counts[outcome._tag === 'Done' ? 'reduced' : 'declined']++
      if (outcome._tag !== 'Done') await print(io.stderr, `rxraft: line ${line}: ${outcome.message}\n`)
      line++
    }
  } catch (error) {
    if (error instanceof UnfitLine) return refused(error.name, `${error.message}\nBefore it: ${summary()}`, counts)
    if (!signal.aborted) throw error
    return refused('Interrupted', `It was interrupted: go on with line ${line}.\nBefore it: ${summary()}`, { ...counts, line })
  } finally {
    listening.unsubscribe()
  }
  return counts.declined === 0 ? done(counts, `${summary()}\n`) : refused('Declined', summary(), counts)
}

const onResult = (reduced: t.TypeOf<typeof Reduced>): CliOutcome => {
  const answer = reduced.answer === undefined ? '' : `${JSON.stringify(reduced.answer, null, 2)}\n`
  return done(reduced as Details, `reduced in entry ${reduced.index}\n${answer}`)
}
