import { catchError, defer, merge, NEVER, repeat, take, tap, timer } from 'rxjs'
import type { State } from '../../../../../src/values/state.js'
import type { Store } from '../../createStore.js'
import { internalsOfStore } from '../../internals.js'
import type { TimedChange } from '../../read/changes.js'
import { whole } from '../../../../testing/simulate/random.js'
import { type Process, randomFor } from '../../../../testing/runtime/process.js'
import { differenceText } from './difference.js'
import { isEqual, loggedPartOf } from './fingerprint.js'
import type { History } from './history.js'
import type { StoreStory } from '../story.js'

const pauseMs = { min: 1, max: 1_000 }

/**
 * A reader of `changes` that keeps its position on the volume of its replica. It goes on there after a restart, and
 * after the pauses that it makes, also in the middle of a batch.
 */
export class HistoryReader {
  /** The number of the history's changes that it has passed. */
  count = 1
  private position: string | undefined
  /** The changes that it has got, and that the history lacks so far. */
  private readonly unchecked: TimedChange<State>[] = []

  follow(store: Store<State>, history: History, process: Process, story: StoreStory): void {
    const random = randomFor(process.run.seed, `reader of ${process.name} ${this.count}`)
    // Each new subscription replays the log, so they get longer with it.
    const some$ = defer(() => store.changes({ after: this.position }).pipe(take(whole(random, { min: 1, max: 50 + this.count }))))
    const change$ = some$.pipe(
      tap((change) => this.take(change)),
      repeat({ delay: () => timer(whole(random, pauseMs), process.scheduler) }),
      catchError(() => NEVER), // It fails with its store. One that fails alone stays behind, and the run reports that.
    )
    merge(change$, internalsOfStore(store).replica$)
      .pipe(process.whileAlive())
      .subscribe(() => this.check(store.id, history, story))
  }

  private take(change: TimedChange<State>): void {
    this.position = change.position
    this.unchecked.push(change)
  }

  private check(id: string, history: History, story: StoreStory): void {
    while ((this.unchecked[0]?.index ?? Infinity) <= history.appliedIndex) {
      const { _tag, index, position, state } = this.unchecked.shift()!
      const expected = history.changes[this.count]?.position
      // A whole state stands for all changes up to its index.
      const count = _tag === 'Command' ? this.count + 1 : history.countUpTo(index)
      const isNext = _tag === 'Command' ? position === expected : count >= this.count
      if (!isNext)
        return story.fail(
          'changes without a gap',
          `At ${id}, \`changes\` gives ${position} where the log has ${expected ?? 'nothing more'}.`,
        )
      this.count = count
      const first = history.changes[count - 1]!
      const part = loggedPartOf(state, first.state)
      const hasBegun = first.version > 0
      if (hasBegun && !isEqual(part, first.state))
        story.fail('the past stays', `At ${id}, \`changes\` gives another state for ${position}:\n${differenceText(first.state, part)}`)
    }
  }
}
