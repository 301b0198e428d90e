import { BehaviorSubject, concatMap, defer, map, type MonoTypeOperatorFunction, Observable, of, type Subscriber, Subscription } from 'rxjs'
import { errorCodes } from './http2/frame.js'
import { headerBlock } from './http2/hpack.js'
import type { Stream } from './http2/stream.js'
import { framed, MessageReader } from './framing.js'
import type { Message } from './protobuf.js'
import { AnswerBudget, requestBudget, type Budgets } from './budget.js'
import { other, Status } from './status.js'
import type { ReportBug } from '../../../base/http/bugs.js'

/**
 * gRPC on HTTP/2, as far as etcd's API needs it. A call is a stream of requests that becomes a stream of
 * responses. Each message has five bytes in front of it: a flag for compression, and its length. Trailers say how the
 * call ended.
 */
export type Method = (requests$: Observable<Uint8Array>, call: GrpcCall) => Observable<Uint8Array>

/** How messages become bytes. */
export interface Codec {
  readonly encode: <A>(message: Message<A>, value: A) => Uint8Array
  /** Throws for bytes that are no such message. */
  readonly decode: <A>(message: Message<A>, bytes: Uint8Array) => A
}

export const protobuf: Codec = {
  encode: (message, value) => message.encode(value),
  decode: (message, bytes) => message.decode(bytes),
}

/** The methods by their paths. */
export type Methods = Pick<ReadonlyMap<string, Method>, 'get'>

export interface GrpcCall {
  readonly headers: Readonly<Record<string, string | ReadonlyArray<string> | undefined>>
  readonly codec: Codec
  /** True while the client takes no more bytes. */
  readonly paused$: Observable<boolean>
  /** Reserves memory for an answer, and emits once when it has it. `whenReserved` calls it for long answers. */
  readonly reserve: (bytes: number) => Observable<void>
}

/** Shorter answers need no reservation. */
const shortBytes = 4_096

/** Passes on the values from which answers are made, in order. A value for a long answer waits for its memory. */
export const whenReserved = <A>({ reserve }: GrpcCall, bytesOf: (value: A) => number): MonoTypeOperatorFunction<A> =>
  concatMap((value) => {
    const bytes = bytesOf(value)
    return bytes <= shortBytes ? of(value) : reserve(bytes).pipe(map(() => value))
  })

/** A method with one request and one response. Nearly all calls are of this kind, so no operator stands between. */
export const unary =
  <Request, Response>(
    request: Message<Request>,
    response: Message<Response>,
    answer: (request: Request, call: GrpcCall) => Observable<Response>,
  ): Method =>
  (requests$, call) =>
    new Observable((subscriber) => {
      let isAsked = false
      const fail = (error: unknown): void => subscriber.error(error)
      const emit = (value: Response): void => {
        subscriber.next(call.codec.encode(response, value))
        subscriber.complete()
      }
      const ask = (bytes: Uint8Array): void => {
        if (isAsked) return
        isAsked = true
        subscriber.add(answer(decoded(call, request, bytes), call).subscribe({ next: orFail(subscriber, emit), error: fail }))
      }
      const complete = (): void => {
        if (!isAsked) fail(other('Internal', 'grpc: the call ended without a request'))
      }
      subscriber.add(requests$.subscribe({ next: orFail(subscriber, ask), error: fail, complete }))
    })

const orFail =
  <A>(subscriber: Subscriber<unknown>, take: (value: A) => void) =>
  (value: A): void => {
    try {
      take(value)
    } catch (error) {
      subscriber.error(error)
    }
  }

/** A method whose requests or responses are streams. */
export const streaming =
  <Request, Response>(
    request: Message<Request>,
    response: Message<Response>,
    answer: (requests$: Observable<Request>, call: GrpcCall) => Observable<Response>,
  ): Method =>
  (requests$, call) =>
    answer(requests$.pipe(map((bytes) => decoded(call, request, bytes))), call).pipe(map((value) => call.codec.encode(response, value)))

const decoded = <A>({ codec }: GrpcCall, message: Message<A>, bytes: Uint8Array): A => {
  try {
    return codec.decode(message, bytes)
  } catch (error) {
    throw error instanceof Status ? error : other('Internal', 'grpc: the message cannot be read')
  }
}

/** What bounds a call. */
export interface CallBounds {
  /** The most bytes of a request. */
  readonly maxRequestBytes: number
  readonly budgets: Budgets
  readonly reportBug: ReportBug
}

/** The status with which an error ends its call. Any error but a `Status` is a bug. */
export const statusOfError = (error: unknown, { reportBug }: Pick<CallBounds, 'reportBug'>): Status => {
  if (error instanceof Status) return error
  reportBug(error)
  return other('Internal', String(error))
}

const beginning = headerBlock([
  [':status', '200'],
  ['content-type', 'application/grpc'],
])
const success = headerBlock([['grpc-status', '0']])

const trailersOf = ({ code, message }: Status): Uint8Array =>
  headerBlock([['grpc-status', `${code}`], ...(message === '' ? [] : [['grpc-message', escaped(message)] as const])])

/** Answers a call with the method that its path names. */
export const answerCall = (methods: Methods, bounds: CallBounds, stream: Stream): void => {
  const { maxRequestBytes, budgets } = bounds
  const { headers } = stream
  const refusal = headers[':method'] !== 'POST' ? 405 : headers['content-type']?.startsWith('application/grpc') !== true ? 415 : null
  if (refusal !== null) return stream.respond(headerBlock([[':status', `${refusal}`]]), true)
  const path = headers[':path']!
  const method = methods.get(path)
  let hasBegun = false
  const begin = (): void => {
    if (!hasBegun) stream.respond(beginning)
    hasBegun = true
  }
  // Without a response, one block of headers is all ("Trailers-Only"). Clients try again only what has not begun.
  const end = (trailers: Uint8Array): void => {
    if (hasBegun) stream.end(trailers)
    else stream.respond(Buffer.concat([beginning, trailers]), true)
  }
  if (method === undefined) return end(trailersOf(other('Unimplemented', `unknown method ${path}`)))
  const cut = (): void => stream.reset(errorCodes.internal)
  const sending = { left: () => requests.missing, cut }
  const requests: MessageReader = new MessageReader(
    maxRequestBytes,
    requestBudget(budgets, sending, (isHeld) => stream.hold(isHeld)),
  )
  let paused$: BehaviorSubject<boolean> | undefined
  const answers = new AnswerBudget(budgets, { left: () => stream.waitingBytes, cut }, (isPaused) =>
    paused$?.next(isPaused || stream.waitingBytes > 0),
  )
  const call: GrpcCall = {
    headers,
    codec: protobuf,
    paused$: defer(() => (paused$ ??= new BehaviorSubject(stream.waitingBytes > 0))),
    reserve: (bytes) => answers.wait(bytes),
  }
  const answering = new Subscription()
  stream.listener = {
    data: (bytes) => requests.push(bytes),
    end: () => requests.end(),
    drain: () => {
      answers.leave()
      paused$?.next(false)
    },
    close: () => {
      answers.leave()
      answering.unsubscribe()
    },
  }
  answering.add(
    defer(() => method(requests.message$, call)).subscribe({
      next: (response) => {
        begin()
        stream.write(framed(response))
        if (stream.waitingBytes === 0) answers.leave()
        else paused$?.next(true)
      },
      error: (error: unknown) => end(trailersOf(statusOfError(error, bounds))),
      complete: () => end(success),
    }),
  )
}

/** The longest sentence of an error. It may repeat what the client sent, and must fit into one frame. */
const maxSentence = 1_000

/** Printable ASCII stands for itself, all other bytes of UTF-8 are percent-encoded. */
const escaped = (message: string): string =>
  Buffer.from(message.slice(0, maxSentence))
    .toString('latin1')
    .replace(/[^ -$&-~]/gu, (byte) => `%${byte.charCodeAt(0).toString(16).toUpperCase().padStart(2, '0')}`)
