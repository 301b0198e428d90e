import { describe, expect, it } from '@jest/globals'
import { current } from 'immer'
import { logIndex, term } from '../../../../src/raft/ids.js'
import { utf8 } from '../../../../streams/wire/codec.js'
import { missingTimeProblem } from '../../../../src/products/store/log/former/context.js'
import { RootReducer } from '../../../../src/products/store/reduce/rootReducer.js'
import { answer } from '../../../../src/values/reply.js'
import { emptyReplica } from '../../../../src/products/store/log/replica.js'
import { slice } from '../../../../streams/products/store/define/slice.js'
import { checkSlices } from '../../../../streams/products/store/testing/checkSlices.js'
import { pureStore } from '../../../../streams/products/store/testing/pureStore.js'
import { storeCluster } from '../cluster.js'
import { applyEntries } from '../../../../src/products/store/log/apply.js'

const times = slice({
  name: 'times',
  initial: [] as unknown[],
  reducers: (reducer) => ({
    noted: reducer((draft, _, { now }) => void draft.push(now)),
    copied: reducer((draft, _, context) => void draft.push({ ...context })),
    kept: reducer((draft, _, context) => answer([context, current(draft).length, draft.push(context), current(draft)])),
    listed: reducer((draft, _, context) => void draft.push(Reflect.ownKeys(context), 'now' in context, context.user)),
  }),
})

const batch = (serial: number, command: object = times.noted()): string =>
  JSON.stringify({ _tag: 'Reduce', session: 2, serial, commands: [command] })

/** The time stands first: no rule rests on the order of the fields. */
const stamped = (entry: string, now: number): string => JSON.stringify({ now, ...(JSON.parse(entry) as object) })

const applied = (logFormat: number, ...batches: ReadonlyArray<string>) => {
  const rootReducer = new RootReducer({ times })
  const entries = [JSON.stringify({ _tag: 'Begin', version: 1, initial: { times: [] }, logFormat }), '{"_tag":"Register"}', ...batches]
  const msgs = entries.map((text, i) => ({ index: logIndex(i + 1), term: term(1), command: utf8.encode(text) }))
  const { store, results } = applyEntries({ rootReducer, version: 1, migrations: {} }, emptyReplica(rootReducer), msgs as never)
  return { noted: store.state['times'], results: results.slice(2) }
}

describe('the time of a command', () => {
  it('is that of the leader, at every replica and after a restart', () => {
    const cluster = storeCluster({ times })
    cluster.startAll()
    cluster.store('n2').dispatch(times.noted())
    cluster.run(2_000)
    cluster.store('n2').dispatch(times.noted())
    expect(cluster.store('n2').optimistic.getState().times[1]).toBe(2_000)
    cluster.run(1_000)
    cluster.crash('n1')
    cluster.start('n1')
    cluster.run(2_000)
    for (const id of ['n1', 'n2', 'n3']) expect(cluster.store(id).getState().times).toEqual([expect.any(Number), 2_003])
  })

  it('does not make a retry another command', () => {
    const { noted, results } = applied(3, stamped(batch(1), 7), stamped(batch(1), 80), batch(1), stamped(batch(1, times.copied()), 7))
    expect(noted).toEqual([7])
    expect(results.map(({ _tag }) => _tag)).toEqual(['Reduced', 'Reduced', 'Reduced', 'DifferentCommand'])
  })

  it('steps back after a clock in the future', () => {
    expect(applied(3, stamped(batch(1), 9e12), stamped(batch(2), 5)).noted).toEqual([9e12, 5])
  })

  it('is hidden before format 3, in which older releases reduce the same log', () => {
    const { noted, results } = applied(2, stamped(batch(1), 7), stamped(batch(2, times.copied()), 7))
    expect(results[0]).toMatchObject({ problems: [missingTimeProblem] })
    expect(noted).toEqual([{ version: 1, user: null }])
  })

  it.each([
    [1, { version: 1 }],
    [2, { version: 1, user: null }],
  ])('is no part of the context in format %d, for a reducer that keeps, answers or lists it', (logFormat, context) => {
    const { noted, results } = applied(logFormat, batch(1, times.kept()), batch(2, times.listed()))
    expect(noted).toEqual([context, Object.keys(context), false, null])
    expect(results[0]).toMatchObject({ problems: [null], replies: [{ value: [context, 0, 1, [context]] }] })
  })

  it('can be given to pureStore and to checkSlices', () => {
    const { initial, reduce } = pureStore({ slices: { times } })
    expect(reduce(reduce(initial, times.noted()).state, times.noted(), { now: 5 }).state.times).toEqual([0, 5])
    expect(checkSlices({ times }, [times.noted(), { ...times.noted(), now: 5 }])).toEqual([])
    expect(() => checkSlices({ times }, [{ ...times.noted(), now: NaN }])).toThrow('now')
  })
})
