import { either } from 'fp-ts'
import * as t from 'io-ts'
import { setTimeout as pause } from 'node:timers/promises'
import { decoded } from '../client/memberLines.js'
import { wholeOption } from '../client/values.js'
import type { Command } from '../command.js'
import { done, type CliOutcome } from '../outcome.js'
import { print } from '../print.js'
import { printable } from '../../streams/base/text/printable.js'
import { ask, notUnderstood, retryMs } from './ask.js'
import { type Cluster, withCluster } from './cluster.js'

const Change = t.intersection([
  t.type({ index: t.number, outcome: t.string }),
  t.partial({ type: t.string, user: t.string, origin: t.string, payload: t.unknown, problem: t.string, patches: t.UnknownArray }),
  t.partial({ at: t.union([t.number, t.null]) }),
])
export const Line = t.union([
  Change,
  t.intersection([t.type({ after: t.number }), t.partial({ isScan: t.boolean, lastErrors: t.array(t.string) })]),
])
export type Line = t.TypeOf<typeof Line>

/** `rxraft follow [TYPE]`: the commands of a store or a scan as they are reduced. */
export const follow: Command = async (call) => {
  const { args, options, json, io } = call
  const limit = wholeOption(call, 'limit', Infinity, { min: 1 })
  if (either.isLeft(limit)) return limit.left
  let commands = 0
  let starts = 0
  /** The last entry whose commands are known to be shown. */
  let shown = Infinity
  let isScan = false
  const onStart = async (after: number): Promise<void> => {
    starts++
    if (after > shown) await print(io.stdout, `${gapOf(shown + 1, after, json)}\n`)
    await print(io.stderr, `rxraft: following the commands after entry ${after}\n`)
  }
  const onResult = (): CliOutcome => done({ commands })
  const onOutput = async (piece: Buffer): Promise<CliOutcome | null> => {
    for (const text of piece.toString().slice(0, -1).split('\n')) {
      const line = decoded(Line, text)
      if (line === null) return notUnderstood
      isScan ||= 'after' in line && line.isScan === true
      if ('after' in line) await onStart(line.after)
      else await print(io.stdout, `${json ? text : textOf(line, isScan)}\n`)
      shown = 'after' in line ? line.after : line.index
      if ('type' in line && ++commands === limit.right) return onResult()
    }
    return null
  }
  const interrupting = new AbortController()
  const { signal } = interrupting
  const listening = io.interrupt$.subscribe(() => interrupting.abort())
  const request = { _tag: 'Follow', prefix: args[0] ?? '', withPatches: options['patches'] === true } as const
  const question = { request, timeoutMs: null, onOutput, result: t.unknown, onResult, signal, unsupported }
  const failingOver = async (cluster: Cluster): Promise<CliOutcome> => {
    for (let tries = 1; ; tries++) {
      const outcome = await ask(cluster, question)
      if (signal.aborted || starts < tries || !hasLostReplica(outcome, cluster)) return outcome
      await print(io.stderr, 'rxraft: the replica is lost, looking for another one\n')
      await pause(retryMs)
    }
  }
  const outcome = await withCluster(call, failingOver).finally(() => listening.unsubscribe())
  return signal.aborted ? onResult() : outcome
}

const unsupported = 'This replica of `openRaft` shows no commands. That needs a store, or a `scanMachine`.'

/** Without a time limit of the user, `Timeout` is the silence of the replica. */
const hasLostReplica = (outcome: CliOutcome, { timeouts }: Cluster): boolean =>
  outcome._tag === 'Refused' &&
  (outcome.reason === 'Timeout' ? timeouts.givenMs === undefined : ['Disconnected', 'NoLeader'].includes(outcome.reason))

const gapOf = (from: number, index: number, json: boolean): string =>
  json
    ? JSON.stringify({ index, outcome: 'Skipped', from })
    : `${index}\tSkipped\tThe replica was lost, so commands of the entries ${from} to ${index} may be missing.`

const textOf = (
  { index, outcome, type, user = '–', origin, payload, problem, patches = [] }: t.TypeOf<typeof Change>,
  isScan: boolean,
): string => {
  if (type === undefined) return `${index}\t${outcome}\tA migration or a snapshot has replaced the state. A snapshot skips commands.`
  const fields = [
    String(index),
    isScan && outcome === 'Reduced' ? 'Applied' : outcome,
    type,
    user,
    payload === undefined ? '–' : JSON.stringify(payload),
    // The origin has a column of its own, so that no message can pass for it.
    ...((problem ?? origin) === undefined ? [] : [problem ?? '–']),
    ...(origin === undefined ? [] : [`origin=${origin}`]),
  ]
  return [fields.map(printable).join('\t'), ...patches.map((patch) => `\t${JSON.stringify(patch)}`)].join('\n')
}
