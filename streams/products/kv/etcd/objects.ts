import type { IncomingMessage } from 'node:http'
import { Observable } from 'rxjs'
import { requestBudget, type Budgets } from './budget.js'
import { failure } from './status.js'

const [opening, closing, quote, backslash] = Buffer.from('{}"\\')

/** Finds the end of a JSON object, in bytes that come piece by piece. */
class ObjectEnd {
  private depth = 0
  private isInText = false
  private isEscaped = false

  /** The position after the object; -1 if it goes on after `bytes`. */
  next(bytes: Uint8Array, from: number): number {
    for (let at = from; at < bytes.length; at++) {
      const byte = bytes[at]
      if (this.isEscaped) this.isEscaped = false
      else if (byte === backslash) this.isEscaped = this.isInText
      else if (byte === quote) this.isInText = !this.isInText
      else if (this.isInText) continue
      else if (byte === opening) this.depth++
      else if (byte === closing && --this.depth <= 0) {
        this.depth = 0
        return at + 1
      }
    }
    return -1
  }
}

/**
 * The JSON objects in the body of a request, one after another, each as soon as it is whole. An empty body is an empty
 * object. What is no whole object at the end comes too, as it is. An object that comes in pieces waits until there is
 * memory for it.
 */
export const objectsIn = (req: IncomingMessage, maxBytes: number, budgets: Budgets): Observable<Uint8Array> =>
  new Observable((subscriber) => {
    const client = { left: () => maxBytes - held, cut: () => req.destroy() }
    const expect = requestBudget(budgets, client, (isHeld) => (isHeld ? req.pause() : req.resume()))
    const end = new ObjectEnd()
    let pieces: Uint8Array[] = []
    let held = 0
    let found = 0
    const hold = (piece: Uint8Array): void => {
      pieces.push(piece)
      held += piece.length
      if (held > maxBytes) subscriber.error(failure('RequestTooLarge'))
    }
    const emit = (): void => {
      const whole = Buffer.concat(pieces, held)
      pieces = []
      held = 0
      found++
      subscriber.next(whole)
    }
    req.on('data', (chunk: Buffer) => {
      for (let from = 0; from < chunk.length && !subscriber.closed;) {
        const to = end.next(chunk, from)
        hold(chunk.subarray(from, to < 0 ? chunk.length : to))
        if (subscriber.closed) return
        if (to < 0) return expect(Math.min(Number(req.headers['content-length'] ?? maxBytes), maxBytes))
        emit()
        from = to
      }
      expect(0)
    })
    req.on('end', () => {
      const isBlank = Buffer.concat(pieces, held).toString().trim() === ''
      if (isBlank && found === 0) subscriber.next(Buffer.from('{}'))
      else if (!isBlank) emit()
      subscriber.complete()
    })
    return () => {
      pieces = []
      expect(0)
    }
  })
