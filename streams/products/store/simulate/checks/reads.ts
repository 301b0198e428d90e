import type { State } from '../../../../../src/values/state.js'
import type { Store } from '../../createStore.js'
import { internalsOfStore } from '../../internals.js'
import type { Process } from '../../../../testing/runtime/process.js'
import { differenceText } from './difference.js'
import { isEqual, loggedPartOf } from './fingerprint.js'
import type { History } from './history.js'

/** Checks that a store shows only what it has applied, and that a `read` sees all that was seen before (§8). */
export const checkReads = (store: Store<State>, history: History, process: Process): void => {
  const { story } = process.run
  const { replica$ } = internalsOfStore(store)
  const checked = new WeakSet<State>()
  const checkShown = (shown: State): void => {
    if (checked.has(shown)) return
    checked.add(shown)
    const { state, appliedIndex } = replica$.value
    const part = loggedPartOf(shown, state)
    if (isEqual(part, state)) return
    story.fail('the past stays', `${store.id} shows what the log lacks up to entry ${appliedIndex}:\n${differenceText(state, part)}`)
  }
  store.raft.inspect$.pipe(process.whileAlive()).subscribe(() => checkShown(store.getState()))

  const read = store.read.bind(store)
  store.read = (select, options) => {
    const { seenIndex } = history
    return read((state) => {
      const { appliedIndex } = replica$.value
      if (appliedIndex < seenIndex) story.fail('fresh reads', `${store.id} read entry ${appliedIndex} after entry ${seenIndex} was seen.`)
      checkShown(state)
      history.seenIndex = Math.max(history.seenIndex, appliedIndex)
      return select === undefined ? (state as never) : select(state)
    }, options)
  }
}
