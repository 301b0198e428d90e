import type { ServerResponse } from 'node:http'
import { BehaviorSubject } from 'rxjs'
import type { Revision } from '../../../../src/products/kv/ids.js'
import type { KeyRange } from '../../../../src/products/service/key.js'
import { sizeOf, type Write } from '../../../../src/products/kv/keyValue.js'
import { type Compacted, refusalMessage } from '../../../../src/products/kv/result.js'
import { partsAt } from '../memoryTransport.js'
import type { HttpContext } from './httpContext.js'
import { stallTimer } from '../../../base/http/stallTimer.js'
import { writeChunks } from '../../../base/http/writeChunks.js'
import type { Release } from '../../../base/http/byteBudget.js'
import { commaSeparated, inChunksOf, chunkBytes } from '../../../base/http/chunks.js'
import { jsonOfParts } from '../json/events.js'
import { jsonOfChange, piecesOfChange } from '../json/items.js'

/** The changes of one revision. */
interface Changes {
  readonly revision: Revision
  readonly changes: ReadonlyArray<Write>
}

/** A keep-alive says from where to resume, and which parts of the range other groups hold. */
const keepAliveOf = (id: string, told: ReturnType<typeof partsAt>): string =>
  `: alive\nid: ${id}\n${told.parts === undefined ? '' : `event: parts\ndata: ${jsonOfParts(told)}\n`}\n`

/** A server-sent event with all changes of a revision, in pieces. */
function* eventPieces(
  { revision, changes }: Changes,
  id: string,
  piecesOf: (change: Write) => Iterable<string> = piecesOfChange,
): Generator<string> {
  yield `id: ${id}\ndata: {"revision":${revision},"events":[`
  yield* commaSeparated(changes, piecesOf)
  yield ']}\n\n'
}

/** The bytes that an event keeps in memory. */
const sizeOfEvent = ({ changes }: Changes): number =>
  changes.reduce((bytes, { key, kv }) => bytes + (kv === null ? key.length : sizeOf(kv)), 0)

/**
 * Sends events to a client as fast as it reads. A long event goes out in chunks, and its values stay in memory until
 * then. Its watch is paused meanwhile.
 */
export const eventStream = (
  { options, counted, eventBudget, changeTexts }: HttpContext,
  res: ServerResponse,
  range: KeyRange | null = null,
) => {
  const { scheduler, watchStallMs } = options
  const paused$ = new BehaviorSubject(false)
  let release: Release | undefined
  let isEnding = false

  const cut = (): void => {
    if (res.destroyed) return
    counted.watchesCut++
    res.destroy()
  }
  const client = stallTimer(scheduler, res, watchStallMs, cut)
  const goOn = (): void => {
    client.end()
    paused$.next(false)
  }
  res.on('drain', () => {
    if (release === undefined) goOn()
  })
  res.on('close', () => release?.())

  const textOf = (change: Write): Iterable<string> => [changeTexts(change, () => JSON.stringify(jsonOfChange(change)))]

  const sendLong = (changes: Changes, id: string, bytes: number): void => {
    paused$.next(true)
    release = eventBudget.hold(changes.revision, bytes, cut)
    writeChunks(scheduler, res, inChunksOf(eventPieces(changes, id)), client, () => {
      release?.()
      release = undefined
      if (isEnding) res.end()
      else goOn()
    })
  }

  return {
    /** True while no event may be sent. */
    paused$,
    send: (changes: Changes, id = `${changes.revision}`): void => {
      if (res.destroyed) return
      const bytes = sizeOfEvent(changes)
      if (bytes > chunkBytes) return sendLong(changes, id, bytes)
      const isKeepAlive = changes.changes.length === 0
      const text = isKeepAlive
        ? keepAliveOf(id, range === null ? {} : partsAt(options.server.store(), range, changes.revision))
        : [...eventPieces(changes, id, textOf)].join('')
      if (res.write(text)) return
      paused$.next(true)
      client.begin()
    },
    /** Breaks the connection. */
    cut,
    /** Ends the stream with a reason. In the middle of an event it ends without one. */
    fail: (reason: Compacted): void => {
      const { _tag: tag, compactRevision } = reason
      if (release !== undefined) cut()
      else res.end(`event: error\ndata: ${JSON.stringify({ tag, message: refusalMessage(reason), compactRevision })}\n\n`)
    },
    /** Ends the stream after the event that is being sent. */
    end: (): void => {
      isEnding = true
      if (release === undefined) res.end()
    },
  }
}
