import { type Observable, Subject } from 'rxjs'
import { type ClientOptions, WebSocket } from 'ws'
import type { PageSocket } from '../../../../streams/products/store/page/options.js'
import { toJson } from '../../../../src/values/json.js'

interface RecordedSockets {
  readonly webSocket: new (url: string) => PageSocket
  /** The kinds of the messages that arrived. */
  readonly heard: string[]
  /** What the page sends. */
  readonly said$: Observable<string>
  /** Cuts the last connection. */
  readonly cut: () => void
}

/** A class of sockets for one page. */
export const recordedSockets = (): RecordedSockets => {
  const heard: string[] = []
  const said$ = new Subject<string>()
  let latest: WebSocket | undefined
  class Recorded extends WebSocket {
    constructor(url: string) {
      super(url)
      // eslint-disable-next-line @typescript-eslint/no-this-alias -- to cut it later
      latest = this
      this.on('message', (data: Buffer) => heard.push(/^\{"_tag":"(\w+)"/.exec(data.toString())?.[1] ?? 'part'))
    }

    override send(text: string): void {
      super.send(text)
      said$.next(text)
    }
  }
  return { webSocket: Recorded, heard, said$, cut: () => latest?.terminate() }
}

export const hello = {
  _tag: 'Hello',
  format: 1,
  token: null,
  session: null,
  has: null,
  proof: null,
  slices: ['todos', 'counter'],
  logFormat: 6,
  inherits: true,
}

/** A page that says what it likes. `next` waits for a message of that kind. */
export const stranger = async (url: string, options: ClientOptions = {}) => {
  const socket = new WebSocket(url, options)
  const closed = new Promise<{ readonly code: number; readonly reason: string }>((resolve) => {
    socket.on('close', (code, reason) => resolve({ code, reason: reason.toString() }))
  })
  socket.on('error', () => undefined)
  const texts: string[] = []
  let wake = (): void => undefined
  socket.on('message', (data: Buffer) => {
    texts.push(data.toString())
    wake()
  })
  await Promise.race([new Promise((resolve) => socket.on('open', resolve)), closed])
  return {
    socket,
    closed,
    say: (message: unknown) => socket.send(typeof message === 'string' ? message : toJson(message)),
    next: async (tag: string): Promise<Readonly<Record<string, unknown>>> => {
      for (;;) {
        const text = texts.shift()
        if (text === undefined) await new Promise<void>((resolve) => (wake = resolve))
        else if (text.startsWith(`{"_tag":"${tag}"`)) return JSON.parse(text) as Readonly<Record<string, unknown>>
      }
    },
  }
}
