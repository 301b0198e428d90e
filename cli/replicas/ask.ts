import { either } from 'fp-ts'
import type * as t from 'io-ts'
import { addAbortSignal } from 'node:stream'
import { setTimeout as pause } from 'node:timers/promises'
import { addressText, isSameAddress } from '../../src/raft/state/address.js'
import { decodedFrame } from '../../streams/replica/admin/frames.js'
import { adminFrame, Ending, isChange, maxRequestBytes, type Request, type Welcome } from '../../streams/replica/admin/protocol.js'
import { frameType } from '../../streams/network/tcp/frame.js'
import type { ReplicaAddress } from '../config/peer.js'
import { type Details, type CliFailure, type CliOutcome, refused, unknown, usage } from '../outcome.js'
import { counted, size } from '../view/format.js'
import type { Cluster } from './cluster.js'
import { connect, type Connection, type KeptConnection } from './connection.js'
import type { Timeouts } from './timeouts.js'

/** A replica sends a keep-alive each second, unless its application blocks it. */
const silenceMs = 30_000
/** The replicas are asked again for so long while they elect a leader. */
const searchMs = 10_000
export const retryMs = 200
/** A cluster has at most so many members. */
const maxReplicas = 32

export interface Question<A> {
  readonly request: Request
  /** The time limit for the answer in a calm cluster, unless the settings have one. Null: it may take any time. */
  readonly timeoutMs: number | null
  readonly onWelcome?: (welcome: Welcome) => void
  /** Takes each piece of output. The replica waits meanwhile. An outcome ends the request. */
  readonly onOutput?: (piece: Buffer) => Promise<CliOutcome | null>
  readonly result: t.Type<A, unknown>
  readonly onResult: (result: A) => CliOutcome | Promise<CliOutcome>
  /** Ends the request, as if the connection broke. */
  readonly signal?: AbortSignal
  /** The sentence about a replica that has no answer to this request. With it, the next replica is asked. */
  readonly unsupported?: string
  /** For one `Dispatch` after another. */
  readonly kept?: KeptConnection
}

/** Asks one replica after another, and the leader that they name. A request that one has taken is never sent again. */
export const ask = async <A>(cluster: Cluster, question: Question<A>): Promise<CliOutcome> => {
  const { length } = adminFrame(question.request)
  if (length > maxRequestBytes)
    return usage('Usage', `This request has ${counted(length, 'byte')}, and the limit is ${size(maxRequestBytes)}: split it.`)
  const last = question.kept?.replica ?? null
  const replicas = last === null ? [...cluster.replicas] : [last, ...cluster.replicas.filter((other) => other !== last)]
  const { timeouts } = cluster
  const begunAt = performance.now()
  for (;;) {
    const passed: Passed[] = []
    for (const replica of replicas) {
      const answer = await askOne(cluster, replica, question)
      if (answer._tag !== 'Elsewhere') return answer
      passed.push({ ...answer, replica })
      const { leader } = answer
      if (leader !== null && replicas.length < maxReplicas && !replicas.some(({ address }) => isSameAddress(address, leader)))
        replicas.push({ id: null, address: leader })
    }
    const spentMs = performance.now() - begunAt
    const mayHelp = reasonOf(passed) === 'Unavailable' ? timeouts.assumeBusy(spentMs, replicas.length) : reasonOf(passed) === 'NoLeader'
    if (!mayHelp || question.signal?.aborted === true || spentMs >= timeouts.limitMs(searchMs)) return nowhere(passed, timeouts.busyNote())
    await pause(retryMs)
  }
}

type Elsewhere = Extract<Ending, { readonly _tag: 'Elsewhere' }>
type Passed = Elsewhere & { readonly replica: ReplicaAddress }

/** The reason that says most about replicas of which none has helped. */
export const reasonOf = (failures: ReadonlyArray<{ readonly reason: string }>): string =>
  (failures.find(({ reason }) => reason === 'NoLeader') ?? failures.find(({ reason }) => reason !== 'Unavailable'))?.reason ?? 'Unavailable'

const nowhere = (passed: ReadonlyArray<Passed>, busyNote: string | null): CliFailure<'Refused'> => {
  const lines = passed.map(({ replica, message }) => `${addressText(replica.address)}: ${message}`)
  const notes = busyNote === null || lines.some((line) => line.endsWith(busyNote)) ? [] : [busyNote]
  return refused(reasonOf(passed), ['No replica takes the request, and nothing was done.', ...lines, ...notes].join('\n'))
}

/** Asks one replica, and never another one instead. */
export const askOne = async <A>(cluster: Cluster, replica: ReplicaAddress, question: Question<A>): Promise<CliOutcome | Elsewhere> => {
  const open = question.kept?.take(replica) ?? null
  const connection = open === null ? await connect(cluster, replica) : either.right(open)
  if (either.isLeft(connection)) return { ...connection.left, _tag: 'Elsewhere', leader: null }
  const { socket, welcome } = connection.right
  question.onWelcome?.(welcome)
  const { timeouts } = cluster
  const timeoutMs = question.timeoutMs === null ? (timeouts.givenMs ?? null) : timeouts.limitMs(question.timeoutMs)
  const deadline = timeoutMs === null ? undefined : setTimeout(() => socket.destroy(new Timeout(`it took over ${timeoutMs} ms`)), timeoutMs)
  if (question.signal !== undefined) addAbortSignal(question.signal, socket)
  try {
    socket.write(adminFrame(question.request))
    const answer = await answerOn(connection.right, question, timeouts)
    if (answer._tag !== 'Elsewhere') question.kept?.keep(replica, connection.right)
    return answer
  } finally {
    clearTimeout(deadline)
    if (question.kept?.has(connection.right) !== true) socket.destroy()
  }
}

class Timeout extends Error {}

const answerOn = async <A>({ socket, frames }: Connection, question: Question<A>, timeouts: Timeouts): Promise<CliOutcome | Elsewhere> => {
  for (;;) {
    const silence = setTimeout(() => socket.destroy(new Timeout(`it was silent for ${silenceMs} ms`)), silenceMs)
    const frame = await frames.next().then(
      ({ value }) => value ?? null,
      () => null,
    )
    clearTimeout(silence)
    if (frame?.type !== frameType.output) {
      const ending = frame === null ? null : decodedFrame(Ending, frame)
      if (ending === null) return brokenOff(question.request, socket.errored, timeouts.busyNote())
      if (ending._tag === 'Refused' && ending.reason === 'NoStore' && question.unsupported !== undefined)
        return { _tag: 'Elsewhere', reason: ending.reason, message: question.unsupported, leader: null }
      return ending._tag === 'Elsewhere' ? ending : outcomeOf(ending, question)
    }
    const outcome = frame.payload.length === 0 ? null : ((await question.onOutput?.(frame.payload)) ?? null)
    if (outcome !== null) return outcome
  }
}

const brokenOff = (request: Request, error: Error | null, busyNote: string | null): CliOutcome => {
  const [reason, cause] = error instanceof Timeout ? ['Timeout', error.message] : ['Disconnected', 'the connection has ended']
  const message = `The answer of the replica is not complete: ${cause}.`
  const busy = error instanceof Timeout && busyNote !== null ? ` ${busyNote}` : ''
  if (isChange(request)) return unknown(reason, `${message} It may have been done, or may yet be: look before you ask again.${busy}`)
  if (busy !== '') return refused(reason, message + busy)
  if (error instanceof Timeout)
    return refused(
      reason,
      `${message} Its process seems hung. It may also need a longer --timeout-ms, or a proxy may have lost its target.`,
    )
  return refused(reason, `${message} A replica also hangs up if its output is not read for a minute.`)
}

export const notUnderstood = refused('NotUnderstood', 'The answer is not understood: use the command of the release that the replica runs.')

export const outcomeOf = <A>(ending: Ending, { result, onResult }: Question<A>): CliOutcome | Promise<CliOutcome> => {
  if (ending._tag === 'Done') return result.is(ending.result) ? onResult(ending.result) : notUnderstood
  if (ending._tag === 'Unknown') return unknown(ending.reason, ending.message)
  return refused(ending.reason, ending.message, ending._tag === 'Refused' ? (ending.details as Details) : {})
}
