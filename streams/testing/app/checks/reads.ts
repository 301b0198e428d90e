import type { State } from '../../../../src/store/reduce/reducing.js'
import type { Store } from '../../../store/createStore.js'
import { partsOfStore } from '../../../store/parts.js'
import type { Story } from '../story.js'
import type { History } from './history.js'

/** Makes each `read` of a store check that it sees all that anyone had seen when it began (§8). */
export const checkReads = (store: Store<State>, history: History, story: Story): void => {
  const { replica$ } = partsOfStore(store)
  const read = store.read.bind(store)
  store.read = (select, options) => {
    const { seenIndex } = history
    return read((state) => {
      const { appliedIndex } = replica$.value
      if (appliedIndex < seenIndex) story.fail('fresh reads', `${store.id} read entry ${appliedIndex} after entry ${seenIndex} was seen.`)
      history.seenIndex = Math.max(history.seenIndex, appliedIndex)
      return select === undefined ? (state as never) : select(state)
    }, options)
  }
}
