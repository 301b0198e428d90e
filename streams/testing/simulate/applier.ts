import { from, identity, Observable, tap } from 'rxjs'
import { logIndex, type NodeId } from '../../../src/raft/ids.js'
import type { checkedStep } from '../../../src/raft/invariants.js'
import type { Server } from '../../../src/raft/state/server.js'
import { createWiredRaft, type Raft } from '../../server/createRaft.js'
import type { RaftOptions } from '../../server/options/options.js'
import type { Wiring } from '../../server/contract/wiring.js'
import { type Applied, hadBefore, type StateMachine } from '../../stateMachine/stateMachine.js'
import { type NumberRange, whole } from './random.js'
import type { Gate } from './gate.js'
import type { Observer } from './observer.js'
import type { SnapshotMachine } from './workload.js'

type Comparable = (snapshot: Uint8Array) => Uint8Array
type Plain = (result: unknown) => unknown

/** The state machine of one server. The observer gets its answers and snapshots too, and a fault can make it slow. */
export class Applier {
  /** The time that it takes to answer; null: it answers at once. */
  answerMs: NumberRange | null = null
  slowAnswers = 0
  /** The index of its last answer, or of the snapshot that it began with. */
  private answeredIndex = 0

  constructor(
    private readonly id: NodeId,
    private readonly gate: Gate,
    private readonly random: () => number,
    private readonly observer: Observer,
    private readonly step: typeof checkedStep,
  ) {}

  /**
   * Makes the server to which this state machine belongs. `comparable` gives equal bytes for equal states, and `plain`
   * gives a result as the checks compare it.
   */
  createRaft<C, R>(
    options: RaftOptions<C, R>,
    wiring: Wiring = {},
    comparable: Comparable = identity,
    plain: Plain = identity,
  ): Raft<C, R> {
    const { stateMachine, snapshots } = options
    const answering = stateMachine && { stateMachine: this.answering(stateMachine as StateMachine<unknown>, plain) as StateMachine<C, R> }
    const take = snapshots?.take && { snapshots: { ...snapshots, take: this.taking(snapshots.take, comparable) } }
    return createWiredRaft<C, R>({ ...options, ...answering, ...take, step: this.step }, wiring)
  }

  /** The index of the first command that the server has given to it, and that it has not answered; null if none. */
  unansweredIndex({ log, lastApplied, applyingIndex }: Server): number | null {
    for (let index = Math.max(lastApplied, this.answeredIndex) + 1; index <= applyingIndex; index++)
      if (log.at(logIndex(index))?.kind === 'command') return index
    return null
  }

  /** Compare every snapshot: all snapshots of the same index must be equal. */
  private taking(take: SnapshotMachine<unknown, unknown>['take'], comparable: Comparable): SnapshotMachine<unknown, unknown>['take'] {
    return (lastApplied) =>
      from(take(lastApplied)).pipe(tap(({ index, data }) => this.observer.snapshotTaken(this.id, index, comparable(data))))
  }

  private answering(machine: StateMachine<unknown>, plain: Plain): StateMachine<unknown> {
    return (apply$, snapshot) =>
      new Observable<Applied>((subscriber) => {
        this.answeredIndex = snapshot?.index ?? 0
        const waiting: Applied[] = []
        const emit = (answer: Applied): void => {
          if (answer.result !== hadBefore) this.observer.answered(this.id, { index: answer.index, result: plain(answer.result) })
          subscriber.next(answer)
        }
        const emitNext = (): void => {
          // When the fault is over, the state machine answers everything that has gathered.
          do emit(waiting.shift()!)
          while (this.answerMs === null && waiting.length > 0)
          if (waiting.length > 0) later()
        }
        const later = (): void => {
          subscriber.add(this.gate.schedule(emitNext, whole(this.random, this.answerMs!)))
        }
        return from(machine(apply$, snapshot)).subscribe({
          next: (answer) => {
            this.answeredIndex = answer.index
            if (this.answerMs === null && waiting.length === 0) return emit(answer)
            this.slowAnswers++
            waiting.push(answer)
            if (waiting.length === 1) later()
          },
          error: (error: unknown) => subscriber.error(error),
          complete: () => subscriber.complete(),
        })
      })
  }
}
