import type { IncomingMessage } from '../../../../src/products/store/page/client.js'
import { outvoted, outvotedText, ServerMessage } from '../../../../src/products/store/page/messages.js'
import type { Shape } from '../../../../src/products/store/format/shape.js'
import { fromJson } from '../../../../src/values/json.js'
import { WrongState } from './socket.js'

/** The message in a text; null if it is none. */
export const parseMessage = <M>(shape: Shape<M>, text: string): M | null => {
  try {
    const value = fromJson(text)
    return shape.is(value) ? value : null
  } catch {
    return null // Not JSON, or nested too deeply.
  }
}

/** Makes a function that reads the texts of one connection, and joins parts. It throws if a text is not a message. */
export const createMessageReader = (): ((text: string) => IncomingMessage) => {
  let open: { readonly header: Extract<ServerMessage, { readonly parts: number }>; readonly parts: string[] } | null = null
  const read = (text: string): IncomingMessage => {
    const isLast = open === null || open.parts.length + 1 >= open.header.parts
    if (isLast && text === outvotedText) throw new WrongState(outvoted)
    if (open === null) {
      const message = parseMessage(ServerMessage, text)
      if (message === null) throw new Error('The server sent what this page cannot read: load the page again.')
      if (message._tag !== 'Snapshot' && message._tag !== 'Long') return message
      open = { header: message, parts: [] }
      return { _tag: 'Part' }
    }
    const { header, parts } = open
    parts.push(text)
    if (!isLast) return { _tag: 'Part' }
    open = null
    return header._tag === 'Long' ? read(parts.join('')) : { ...header, text: parts.join('') }
  }
  return read
}
