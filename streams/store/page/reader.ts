import { messageIn, ServerMessage } from './messages.js'

type Snapshot = Extract<ServerMessage, { readonly _tag: 'Snapshot' }>

export type Welcome = Extract<ServerMessage, { readonly _tag: 'Welcome' }>

/** A message that a server sends after its welcome. A snapshot comes with its text. */
export type ServerUpdate = Exclude<ServerMessage, Snapshot | Welcome> | (Snapshot & { readonly text: string })

/** Reads the texts of one connection. The parts of a snapshot become one message. */
export class Reader {
  private snapshot: Snapshot | null = null
  private parts: string[] = []

  constructor(private readonly hear: (message: ServerUpdate | Welcome) => void) {}

  /** Throws if the text is no message. */
  read(text: string): void {
    if (this.snapshot !== null) return this.readPart(this.snapshot, text)
    const message = messageIn(ServerMessage, text)
    if (message === null) throw new Error('The server sent what this page cannot read: load the page again.')
    if (message._tag === 'Snapshot') this.snapshot = message
    else this.hear(message)
  }

  private readPart(snapshot: Snapshot, text: string): void {
    this.parts.push(text)
    if (this.parts.length < snapshot.parts) return
    const whole = this.parts.join('')
    this.snapshot = null
    this.parts = []
    this.hear({ ...snapshot, text: whole })
  }
}
