import { defer, identity, map, type Observable, of, ReplaySubject } from 'rxjs'
import { type Either, isLeft, left, right, tryCatch } from '../../../src/either.js'
import { type LogIndex, logIndex } from '../../../src/raft/ids.js'
import type { Applied, ApplyMsg, Snapshot, StateMachine } from '../stateMachine/stateMachine.js'
import type { ScanMachine } from './definition.js'

/** The command is in the log, but its reducer threw `error`. It has changed nothing. */
export interface Threw {
  readonly _tag: 'Threw'
  readonly index: LogIndex
  readonly error: unknown
}

/** A `scanMachine` at one server: its state, and the options `stateMachine`, `take` and `check` that it stands for. */
export class RunningScan<C, S, R> {
  /** Each new state. Replays the last. */
  readonly value$ = new ReplaySubject<S>(1)
  value: S
  private index = logIndex(0)

  constructor(private readonly definition: ScanMachine<C, S, R>) {
    this.value = definition.seed()
  }

  readonly stateMachine: StateMachine<C, Either<Threw, R>> = (apply$, snapshot) => {
    if (snapshot !== null) {
      this.index = snapshot.index
      this.value = this.definition.codec.decode(snapshot.data)
    }
    this.value$.next(this.value)
    return apply$.pipe(map((msg) => this.apply(msg)))
  }

  readonly take = (): Observable<Snapshot> => defer(() => of({ index: this.index, data: this.definition.codec.encode(this.value) }))

  readonly check = ({ data }: Snapshot): Observable<unknown> => defer(() => of(this.definition.codec.decode(data)))

  private readonly apply = ({ index, command }: ApplyMsg<C>): Applied<Either<Threw, R>> => {
    const reduced = tryCatch(() => this.definition.reduce(this.value, command), identity)
    this.index = index
    if (isLeft(reduced)) return { index, result: left({ _tag: 'Threw', index, error: reduced.left }) }
    const { state, result } = reduced.right
    if (!Object.is(state, this.value)) {
      this.value = state
      this.value$.next(state)
    }
    return { index, result: right(result) }
  }
}
