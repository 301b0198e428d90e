import { once } from 'node:events'
import type { Socket } from 'node:net'
import { firstValueFrom, interval, type SchedulerLike, timer } from 'rxjs'
import { InvalidOption } from '../../../src/options/invalidOption.js'
import type { Events } from '../autopilot/events.js'
import { frameOf, frameType } from '../../network/tcp/frame.js'
import type { HandshakeRejection } from '../../network/tcp/refusal.js'
import type { AdmitAdmin } from '../../network/tcp/options.js'
import { messageOf } from '../../storage/disk/errors.js'
import { type AdminAccess, denialOf } from './access.js'
import type { AdminHandler, Answers, Caller } from './answers.js'
import { decodedFrame, type Frame, framesOf } from './frames.js'
import { adminFrame, type Ending, isChange, keepAliveMs, maxRequestBytes, refused, Request, unknown, type Welcome } from './protocol.js'

export const maxCallers = 8
/** A caller may take so long to send its request, or to read a piece. A read keeps an old state in the memory. */
export const stallMs = 60_000

export interface AdminOptions {
  readonly welcome: Pick<Welcome, 'id' | 'cluster'>
  readonly slackMs?: () => number
  readonly access: () => AdminAccess
  readonly answers: Answers
  /** The ending of a request that `answers` lacks. Default: that of a replica without a store. */
  readonly otherwise?: Ending
  readonly events: Pick<Events, 'holds'>
  readonly scheduler: SchedulerLike
}

/** Takes the connections of the command line over from the port of a replica. */
export const serveAdmin = (options: AdminOptions): AdmitAdmin => {
  let callers = 0
  return (socket, mayBe) => {
    const host = socket.remoteAddress?.replace(/^::ffff:(?=\d+\.)/, '') ?? ''
    const denial = (): HandshakeRejection | null => denialOf(options.access(), host, mayBe)
    const rejection = denial() ?? (callers < maxCallers ? null : tooMany)
    if (rejection !== null) return rejection
    callers++
    void converse(socket, host, () => denial() === null, options)
      .catch(() => socket.destroy()) // The caller has left, or has sent no frame.
      .finally(() => callers--)
    return null
  }
}

const tooMany: HandshakeRejection = { code: 'limit', reason: `${maxCallers} commands of the command line run here already.` }
const noMember = refused('Denied', 'This certificate no longer names a member: use that of another replica.')

const converse = async (socket: Socket, host: string, isAllowed: () => boolean, options: AdminOptions): Promise<void> => {
  const { welcome, events, scheduler } = options
  const leaving = new AbortController()
  const { signal } = leaving
  socket.once('close', () => leaving.abort())
  const withTimeout = <A>(waiting: Promise<A>): Promise<A> => {
    const deadline = scheduler.schedule(() => socket.destroy(), stallMs)
    return waiting.finally(() => deadline.unsubscribe())
  }
  const end = (ending: Ending): void => void (socket.writable && socket.end(adminFrame(ending)))

  // The command of release 0.9.0 refuses a welcome without `takesMore`.
  const first = { ...welcome, takesMore: true, slackMs: options.slackMs?.() ?? 0 }
  socket.write(adminFrame(first))
  const frames = framesOf(socket, maxRequestBytes)
  let request = requestIn(await withTimeout(frames.next()))

  const send = (piece: Uint8Array): void => {
    // A change may remove the member whose certificate asks for it. That caller still learns the end.
    if (request !== null && !isChange(request) && !isAllowed()) end(noMember)
    if (socket.writable) socket.write(frameOf(frameType.output, piece))
  }
  const write: Caller['write'] = async (piece) => {
    send(typeof piece === 'string' ? Buffer.from(piece) : piece)
    if (!socket.writable) throw new Error('The caller has left.')
    if (socket.writableNeedDrain) await withTimeout(once(socket, 'drain', { signal }))
    await firstValueFrom(timer(0, scheduler))
  }
  const log: Caller['log'] = (action) =>
    events.holds({ _tag: 'Notice', level: 'info', message: `The command line at ${host} ${action}.` }, 0)

  const answer = (): Promise<Ending> => {
    const keepAlive = interval(keepAliveMs, scheduler).subscribe(() => socket.writableNeedDrain || send(new Uint8Array(0)))
    const answering = isAllowed() ? answered(request, { signal, write, log }, options) : Promise.resolve(noMember)
    return answering.finally(() => keepAlive.unsubscribe())
  }

  // Only a socket that is read notices that its caller has left.
  while (request?._tag === 'Dispatch') {
    const next = frames.next().catch(() => noFrame)
    const ending = await answer()
    if (socket.writable) socket.write(adminFrame(ending))
    if (socket.writableNeedDrain) await withTimeout(once(socket, 'drain', { signal }))
    const frame = await withTimeout(next)
    if (frame.done === true) return void socket.destroy()
    request = requestIn(frame)
  }
  await frames.return()
  socket.resume()
  end(await answer())
  if (!signal.aborted) await withTimeout(once(socket, 'close'))
}

const noFrame: IteratorResult<Frame, void> = { done: true, value: undefined }

/** Null if it is not understood. */
const requestIn = (next: IteratorResult<Frame, void>): Request | null => (next.done === true ? null : decodedFrame(Request, next.value))

const noStore = refused(
  'NoStore',
  'This is a replica of `openRaft`, which has no store. It answers found, status, member, transfer and backup, and with a `scanMachine` also state and follow.',
)

/** It never rejects: no request ends a replica. */
const answered = async (request: Request | null, caller: Caller, { answers, otherwise = noStore }: AdminOptions): Promise<Ending> => {
  if (request === null) return refused('NotUnderstood', 'The replica does not know this request: use the command of its release.')
  const answer = answers[request._tag] as AdminHandler<Request['_tag']> | undefined
  if (answer === undefined) return otherwise
  try {
    return await answer(request, caller)
  } catch (error) {
    if (error instanceof InvalidOption) return refused(error.name, error.message)
    const message = `The replica could not answer: ${messageOf(error)}`
    return isChange(request) ? unknown(message) : refused('Failed', message)
  }
}
