import type { Readable, Writable } from 'node:stream'
import { BehaviorSubject, type Observable } from 'rxjs'
import { chunksOf } from '../../../base/http/chunks.js'
import { AnswerBudget, type Budgets } from './budget.js'

/** Where the answers to a call go. */
export interface Outlet {
  /** True while the client takes no more bytes. */
  readonly paused$: Observable<boolean>
  /** As `GrpcCall` has it. */
  readonly reserve: (bytes: number) => Observable<void>
  readonly write: (bytes: Uint8Array) => void
  readonly end: (last?: string) => void
}

/**
 * Writes answers to a client, in chunks, so that it can be seen whether it reads a long one. While it does not read,
 * its further requests wait too.
 */
export const outlet = (answers: Writable, requests: Readable, budgets: Budgets): Outlet => {
  const paused$ = new BehaviorSubject(false)
  const chunks: Uint8Array[] = []
  let left = 0
  let finish: (() => void) | null = null
  const isTaken = (): boolean => chunks.length === 0 && !answers.writableNeedDrain
  const client = { left: () => left + answers.writableLength, cut: () => answers.destroy() }
  const waiting = new AnswerBudget(budgets, client, (isPaused) => paused$.next(isPaused || !isTaken()))
  const writeOn = (): void => {
    while (chunks.length > 0 && !answers.writableNeedDrain) {
      const chunk = chunks.shift()!
      left -= chunk.length
      answers.write(chunk)
    }
    if (isTaken()) waiting.leave()
    if (chunks.length === 0) finish?.()
  }
  answers.on('drain', () => {
    writeOn()
    if (!isTaken()) return
    requests.resume()
    paused$.next(false)
  })
  answers.on('close', () => waiting.leave())
  return {
    paused$,
    reserve: (bytes) => waiting.wait(bytes),
    write: (bytes) => {
      chunks.push(...chunksOf(bytes))
      left += bytes.length
      writeOn()
      if (isTaken()) return
      requests.pause()
      paused$.next(true)
    },
    end: (last) => {
      // A request that is not read to its end keeps the call open.
      requests.resume()
      finish = () => {
        finish = null
        // Even an empty text would be written, and an answer would wait for that.
        if (last === undefined) answers.end()
        else answers.end(last)
      }
      if (chunks.length === 0) finish()
    },
  }
}
