import { type BehaviorSubject, concatMap, defer, filter, map, merge, type Observable, of, take } from 'rxjs'
import { leads } from '../../../../src/raft/state/server.js'
import type { Response } from '../../../../src/products/store/dispatch/outbox.js'
import { findAnswer, isFence } from '../../../../src/products/store/log/batches.js'
import { isReduce, type LoggedReduce, reduceEntry } from '../../../../src/products/store/log/entry.js'
import type { ReplicaState } from '../../../../src/products/store/log/replica.js'
import { majorChangesOf, type ServerStates } from '../../../server/life/majorChanges.js'
import type { Execute } from './executor.js'
import type { Send } from './outbox.js'

/**
 * Sends the batches of a server. One with a command that is bound to a term goes only to this server, while it leads in
 * that term. So no other leader needs to know of terms.
 *
 * The entry of such a batch can outlive the term in a log, and be committed later. Therefore the next leader gets a
 * fence, which is an empty batch under the same serial. The log reduces only the first of the two, so it shows whether
 * the commands are applied, or never will be.
 *
 *   leads   LLLL---------
 *   sent    -b------f----     b: the batch, to this server. f: the fence, to the next leader
 *   log     ----------F--     or B, which is the outcome of the batch
 */
export const sendingBoundBatches =
  (execute: Execute, state$: ServerStates, replica$: BehaviorSubject<ReplicaState>): Send =>
  (entry, onAttempt, batch) => {
    const commands = batch?.commands ?? []
    const term = commands.reduce((oldest, command) => Math.min(oldest, command.term ?? Infinity), Infinity)
    if (term === Infinity || !isReduce(entry)) return execute(entry, onAttempt)
    const unapplied: Response = { result: { _tag: 'TermEnded', term }, mayBeApplied: false }

    const fence = ({ session, serial }: LoggedReduce): Observable<Response> =>
      execute(reduceEntry({ session, serial, commands: [] })).pipe(
        map(({ result }) => {
          // A snapshot may have hidden the entry of the batch. Its session knows the answer, until it expires.
          const first = result._tag === 'Reduced' ? result : findAnswer(replica$.value, { session, serial })?.result
          if (first === undefined) return { result, mayBeApplied: true }
          return isFence(first) ? unapplied : { result: first, mayBeApplied: true }
        }),
      )

    return defer(() => {
      let wasSent = false
      const inTerm$ = execute({ ...entry, term, preconditions: commands.map(({ precondition }) => precondition) }, (mayBeApplied) => {
        wasSent ||= mayBeApplied
        onAttempt?.(mayBeApplied)
      })
      const afterTerm$ = majorChangesOf(state$).pipe(
        filter((server) => !leads(server) || server.currentTerm !== term),
        take(1),
        concatMap(() => (wasSent ? fence(entry) : of(unapplied))),
      )
      return merge(inTerm$, afterTerm$).pipe(take(1))
    })
  }
