import { EMPTY, from, Observable, type ObservableInput, type OperatorFunction, type Subscription } from 'rxjs'
import type { DiscardSnapshots, Persist, Send } from '../../src/raft/effect.js'
import type { RaftEvent } from '../../src/raft/event.js'
import type { WriteSeq } from '../../src/raft/ids.js'
import { checkNames } from '../../src/options/names.js'
import type { OpenStorage } from './storage.js'

/** The acknowledgement of writes, for the core. */
export type Persisted = Extract<RaftEvent, { readonly _tag: 'Persisted' }>

/** The disk of `groupCommit`, and the bound on what waits for it. */
export interface GroupCommitOptions {
  /** Writes to the disk, and completes when the data is there. */
  readonly write: OpenStorage['write']
  /**
   * The most messages and discarded snapshots that wait for the disk. Beyond that, the oldest message is lost, as on a
   * network.
   */
  readonly maxWaitingSends: number
}

/** Effects that may wait for a write (`after`). */
type Waiting = Send | DiscardSnapshots

const waitingForNothing = (effect: Waiting): Waiting =>
  effect._tag === 'Send' ? { _tag: 'Send', message: effect.message, after: null } : { ...effect, after: null }

/** A message may be lost. A `DiscardSnapshots` may not, but there are never more of these than there were snapshots. */
const loseOldest = (waiting: Waiting[]): void => {
  const oldest = waiting.findIndex(({ _tag }) => _tag === 'Send')
  if (oldest >= 0) waiting.splice(oldest, 1)
}

/**
 * Figure 2: "Persistent state on all servers (updated on stable storage before responding to RPCs)".
 * Writes that come while one is in flight become one write (group commit, thesis §10.2.1); messages
 * that wait for a write are released when it is done, in order.
 *
 *   writes    a--bcd------------     each with a message that waits for it
 *   disk      ^-----α-----!-----     α: one write ends, and the next begins: one fsync for b, c and d
 *   released  ------β-----γ-----     β: the message of a; γ: those of b, c and d
 *
 * An error of the disk is final: it ends the stream, and what waited is never released.
 *
 * @example
 * const durably = (effect$: Observable<EffectOf<'Persist' | 'Send' | 'DiscardSnapshots'>>, disk: OpenStorage) =>
 *   effect$.pipe(groupCommit({ write: (batch) => disk.write(batch), maxWaitingSends: 4_096 }))
 */
export const groupCommit = (options: GroupCommitOptions): OperatorFunction<Persist | Waiting, Persisted | Waiting> => {
  checkNames(options, ['write', 'maxWaitingSends'])
  const { write, maxWaitingSends } = options
  return (effect$) =>
    new Observable<Persisted | Waiting>((subscriber) => {
      let gathered: Persist[] = []
      let writing = false
      let upstreamDone = false
      let waiting: Waiting[] = []
      let done = 0
      let inFlight: Subscription | undefined

      const release = (seq: WriteSeq): void => {
        done = seq
        let released = 0
        while (released < waiting.length && (waiting[released]!.after ?? 0) <= seq) released++
        const free = waiting
        waiting = waiting.slice(released)
        for (let i = 0; i < released; i++) subscriber.next(waitingForNothing(free[i]!))
        subscriber.next({ _tag: 'Persisted', seq })
      }

      // A loop, not a recursion: a storage that answers at once would nest one call per write. So collect everything
      // that a release causes, and then write it.
      const writeGathered = (): void => {
        while (gathered.length > 0 && !writing && !subscriber.closed) {
          const batch = gathered
          const last = batch.at(-1)!.seq
          gathered = []
          writing = true
          let returned = false
          const written = (): void => {
            release(last)
            writing = false
            if (returned) writeGathered()
          }
          let written$: ObservableInput<unknown>
          try {
            written$ = write(batch)
          } catch (error) {
            return subscriber.error(error)
          }
          // Most storages in memory answer with EMPTY, and then no subscription is needed.
          if (written$ === EMPTY) written()
          else {
            inFlight = from(written$).subscribe({ error: (error: unknown) => subscriber.error(error), complete: written })
            if (subscriber.closed) inFlight.unsubscribe()
          }
          returned = true
        }
        if (upstreamDone && !writing && gathered.length === 0) subscriber.complete()
      }

      subscriber.add(() => inFlight?.unsubscribe())
      subscriber.add(
        effect$.subscribe({
          next: (effect) => {
            if (effect._tag === 'Persist') {
              gathered.push(effect)
              if (!writing) writeGathered()
            } else if (effect.after === null || effect.after <= done) subscriber.next(waitingForNothing(effect))
            else {
              if (effect._tag === 'Send' && waiting.length >= maxWaitingSends) loseOldest(waiting)
              waiting.push(effect)
            }
          },
          error: (error: unknown) => subscriber.error(error),
          complete: () => {
            upstreamDone = true
            writeGathered()
          },
        }),
      )
    })
}
