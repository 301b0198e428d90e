import { defer, from, map, type Observable, type ObservableInput, tap } from 'rxjs'
import type { PeerEnd } from '../../streams/lab.js'
import { kindOf } from './shape.js'
import { LabFailure } from './subject.js'

/** The bytes as the transcript shows them: JSON as text. */
const shown = (bytes: Uint8Array): string => {
  const isText = bytes[0] === 0x7b || bytes[0] === 0x5b
  return isText ? Buffer.from(bytes.buffer, bytes.byteOffset, Math.min(bytes.length, maxShownBytes)).toString() : `${bytes.length} bytes`
}

const maxShownBytes = 160

const checked = (bytes: unknown, what: string): Uint8Array => {
  if (bytes instanceof Uint8Array) return bytes
  throw new LabFailure(`${what} must be bytes, a Uint8Array, because servers share nothing but messages. It is ${kindOf(bytes)}`)
}

/** The replies as a stream. `receive` may answer later, so it returns no bytes but a promise of them. */
const streamOf = (replies: ObservableInput<unknown>): Observable<unknown> => {
  try {
    if (!(replies instanceof Uint8Array)) return from(replies)
  } catch {
    // It is nothing that has values.
  }
  throw new LabFailure(`\`receive\` must return a promise or an Observable of bytes. It returned ${kindOf(replies)}`)
}

/** The ends of server `me`. They refuse what is not bytes, and log each request and its reply. */
export const loggedEnds = (ends: ReadonlyArray<PeerEnd>, me: number, log: ((line: string) => void) | null): ReadonlyArray<PeerEnd> =>
  ends.map((end, peer) => ({
    call: (request) => {
      checked(request, 'what `call` sends')
      if (log === null) return end.call(request)
      return defer(() => {
        log(`${me} → ${peer}  ${shown(request)}`)
        let replied = false
        return from(end.call(request)).pipe(
          tap({
            next: (reply) => {
              replied = true
              log(`${me} ← ${peer}  ${shown(reply)}`)
            },
            complete: () => {
              if (!replied) log(`${me} ← ${peer}  lost`)
            },
          }),
        )
      })
    },
  }))

/** The replies of a server, which must be bytes too. An error is a mistake in its code, and is given to `heard`. */
export const checkedReply = (receive: () => ObservableInput<Uint8Array>, heard: (error: unknown) => void): ObservableInput<Uint8Array> =>
  defer(() => streamOf(receive())).pipe(
    map((bytes) => checked(bytes, 'what `receive` answers')),
    tap({ error: heard }),
  )
