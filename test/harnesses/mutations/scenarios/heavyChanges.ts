import * as t from 'io-ts'
import { minBudget } from '../../../../src/products/store/changes/footprint.js'
import { slice } from '../../../../streams/store.js'
import { internalsOfStore } from '../../../../streams/products/store/internals.js'
import { last, record } from '../../../products/kv/server/cluster.js'
import { storeCluster } from '../../../products/store/cluster.js'
import { findings, type Scenario } from './scenario.js'

/** Each command makes a new text, and four of them use up the budget. */
export const notes = slice({
  name: 'notes',
  initial: { text: 'x'.repeat(minBudget / 8), order: Array<number>() },
  reducers: (reducer) => ({
    framed: reducer(t.number, (draft, n) => {
      draft.text = `${n}${draft.text}${n}`
      draft.order.push(n)
    }),
  }),
})

const numbers = Array.from({ length: 24 }, (_, n) => n)

/** A follower dispatches a burst of small commands with large changes. The leader dies, and later replays its log. */
export const heavyChanges: Scenario = {
  name: 'heavy changes',
  checks: ['paced commands', 'bounded changes'],
  run: (seed) => {
    const { say, violations } = findings()
    const cluster = storeCluster({ notes }, { maxStateBytes: 8 * minBudget, snapshots: { everyEntries: seed % 2 === 0 ? 1_000 : 2 } }, seed)
    cluster.startAll()
    cluster.run(2_000)
    const { id } = cluster.leader()
    const follower = cluster.followers()[0]!
    const ends = numbers.map((n) => record(follower.dispatch(notes.framed(n))).values)
    follower.optimistic$.subscribe(({ notes: { order } }) => {
      if (order.join() !== numbers.join()) say('paced commands', `the optimistic state has ${order.join()}`)
    })
    cluster.run(10 + ((7 * seed) % 60))
    cluster.crash(id)
    cluster.run(5_000)
    const restarted = cluster.make(id)
    internalsOfStore(restarted).replica$.subscribe(({ changes }) => {
      if (changes.length > 8) say('bounded changes', `${changes.length} changes were applied together`)
    })
    restarted.start()
    cluster.run(2_000)
    const { order, text } = restarted.getState().notes
    if (ends.some(([end]) => end?._tag !== 'Reduced')) say('paced commands', `they ended as ${ends.map(([end]) => end?._tag).join()}`)
    if (order.join() !== numbers.join()) say('paced commands', `the state has ${order.join()}`)
    if (text.replace(/x+/, (all) => `<${all.length}>`) !== `${numbers.toReversed().join('')}<${minBudget / 8}>${numbers.join('')}`)
      say('paced commands', 'the text is wrong')
    if (last(follower.history$)!.length > 4) say('bounded changes', 'the history keeps too many')
    return violations()
  },
}
