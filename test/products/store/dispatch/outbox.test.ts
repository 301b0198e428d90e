import { describe, expect, it } from '@jest/globals'
import * as t from 'io-ts'
import { BehaviorSubject, defer, type SchedulerLike, Subject, take } from 'rxjs'
import { sessionId } from '../../../../src/products/service/ids.js'
import type { StoreEntry } from '../../../../src/products/store/log/entry.js'
import type { ExecutionResult } from '../../../../streams/products/store/dispatch/executor.js'
import type { Refused } from '../../../../src/products/store/dispatch/outbox.js'
import { Outbox } from '../../../../streams/products/store/dispatch/outbox.js'
import { RootReducer } from '../../../../src/products/store/reduce/rootReducer.js'
import type { StoreResult } from '../../../../src/products/store/log/replica.js'
import { reducer } from '../../../../src/products/store/reduce/reducer.js'
import { slice } from '../../../../streams/products/store/define/slice.js'
import { createClock } from '../../../../streams/base/time/clock.js'
import { VirtualScheduler } from '../../../../streams/base/time/heapScheduler.js'
import { record } from '../../kv/server/cluster.js'

const list = slice({
  name: 'list',
  initial: [] as string[],
  reducers: {
    added: reducer(t.string, (draft: string[], text) => void draft.push(text)),
    sorted: reducer(t.void, (draft: string[]) => void draft.sort(), { since: 2 }),
  },
})

const rootReducer = new RootReducer({ list })

/** Beside its commands, an entry needs so many bytes. */
const envelopeBytes = 128
const bytesOf = (command: unknown): number => JSON.stringify(command).length

/** An outbox over a log that answers when `answer` is called. `sent` has the entries that reached it. */
const outboxWith = ({
  version = 1,
  maxCommandBytes = 10_000,
  maxPending = 100,
  lingerMs = 0,
  clock = null as SchedulerLike | null,
} = {}) => {
  const scheduler = new VirtualScheduler()
  const replica$ = new BehaviorSubject({ version, reduced: -1 })
  const sent: StoreEntry[] = []
  let answer$ = new Subject<ExecutionResult<StoreResult | Refused>>()
  const outbox = new Outbox({
    execute: (entry) =>
      defer(() => {
        sent.push(entry)
        answer$ = new Subject()
        return answer$.pipe(take(1))
      }),
    replica$,
    hasAppliedBatch: ({ reduced }, _, first) => reduced >= first,
    rootReducer,
    scheduler: clock ?? scheduler,
    maxPending,
    lingerMs,
    maxCommandBytes: () => maxCommandBytes,
  })
  outbox.run$.subscribe()
  const run = (): void => scheduler.runUntil(scheduler.now() + 1)
  return {
    outbox,
    replica$,
    sent,
    run,
    add: (...texts: ReadonlyArray<string>) => texts.map((text) => record(outbox.add(rootReducer.validate(list.added(text)))).values),
    answer: (result: StoreResult | Refused, mayBeApplied = false): void => {
      answer$.next({ result, mayBeApplied })
      run()
    },
  }
}

const registered = (id: number): StoreResult => ({ _tag: 'Registered', session: sessionId(id) })
const reduced = (index: number, ...problems: ReadonlyArray<string | null>): StoreResult => ({ _tag: 'Reduced', index, problems })
const batch = (session: number, serial: number, ...texts: ReadonlyArray<string>) => ({
  _tag: 'Reduce',
  session,
  serial,
  commands: texts.map((text) => list.added(text)),
})

/** The real clock on an event loop that a test turns by hand. As in Node, promises resolve after each task. */
const loopByHand = () => {
  const host = { nowMs: 0, tasks: [] as Array<() => void>, timers: new Map<() => void, number>() }
  const clock = createClock({
    now: () => host.nowMs,
    soon: (task) => void host.tasks.push(task),
    startTimer: (task, delayMs) => {
      host.timers.set(task, host.nowMs + delayMs)
      return () => void host.timers.delete(task)
    },
  })
  const turn = async (): Promise<void> => {
    for (const [task, dueMs] of [...host.timers]) if (dueMs <= host.nowMs && host.timers.delete(task)) task()
    for (const task of host.tasks.splice(0)) {
      task()
      for (let i = 0; i < 10; i++) await Promise.resolve()
    }
  }
  return { clock, turn, pass: (ms: number): void => void (host.nowMs += ms) }
}

it('a single caller has its outcome before the work that was scheduled after the answer', async () => {
  const { clock, turn } = loopByHand()
  const { outbox, answer } = outboxWith({ clock })
  const order: string[] = []
  const outcome = outbox.add(rootReducer.validate(list.added('a'))).outcome()
  void outcome.then(() => order.push('caller'))
  await turn()
  answer(registered(7))
  clock.schedule(() => answer(reduced(8, null)))
  clock.schedule(() => order.push('other work'))
  await turn()
  await turn()
  expect(order).toEqual(['caller', 'other work'])
})

describe('the batch after one with several callers', () => {
  it('waits for them after their slow callbacks, and no longer than it may', async () => {
    const { clock, turn, pass } = loopByHand()
    const { outbox, add, answer, sent } = outboxWith({ lingerMs: 2, clock })
    for (let i = 0; i < 5; i++)
      void outbox
        .add(rootReducer.validate(list.added('a')))
        .outcome()
        .then(() => pass(1))
    await turn()
    answer(registered(7))
    clock.schedule(() => answer(reduced(8, null, null, null, null, null)))
    await turn()
    for (const text of ['b', 'c']) {
      add(text)
      await turn()
      expect(sent).toHaveLength(2)
      pass(1)
    }
    await turn()
    expect(sent.slice(2)).toEqual([batch(7, 5, 'b', 'c')])
  })

  it.each([
    { lingerMs: 9, callers: 5, returning: 2, waitsMs: 9, why: 'some callers may still come' },
    { lingerMs: 9, callers: 5, returning: 5, waitsMs: 2, why: 'all callers are back' },
    { lingerMs: 9, callers: 4, returning: 2, waitsMs: 2, why: 'there are few callers' },
    { lingerMs: 0, callers: 5, returning: 2, waitsMs: 2, why: 'it may not linger' },
  ])('has left after $waitsMs ms if $why', ({ lingerMs, callers, returning, waitsMs }) => {
    const { add, run, answer, sent } = outboxWith({ lingerMs })
    add(...Array<string>(callers).fill('a'))
    run()
    answer(registered(7))
    answer(reduced(8))
    add(...Array<string>(returning).fill('b'))
    for (let ms = 1; ms < waitsMs; ms++) {
      expect(sent).toHaveLength(2)
      run()
    }
    expect(sent.slice(2)).toEqual([batch(7, callers, ...Array<string>(returning).fill('b'))])
  })
})

describe('the commands of a turn', () => {
  it('go together, in order, and those that come meanwhile go next', () => {
    const { add, run, answer, sent } = outboxWith()
    const first = add('a', 'b', 'c')
    expect(sent).toEqual([])
    run()
    expect(sent).toEqual([{ _tag: 'Register' }])
    answer(registered(7))
    const second = add('d', 'e')
    run()
    expect(sent.slice(1)).toEqual([batch(7, 0, 'a', 'b', 'c')])
    answer(reduced(8, null, 'no b', null))
    expect(first).toEqual([
      [{ _tag: 'Reduced', index: 8 }],
      [{ _tag: 'Threw', index: 8, message: 'no b' }],
      [{ _tag: 'Reduced', index: 8 }],
    ])
    expect(sent.slice(2)).toEqual([batch(7, 3, 'd', 'e')])
    expect(second).toEqual([[], []])
    answer(reduced(9, null, null))
    expect(second).toEqual([[{ _tag: 'Reduced', index: 9 }], [{ _tag: 'Reduced', index: 9 }]])
    expect(sent).toHaveLength(3)
  })

  const space = envelopeBytes + 2 * (bytesOf(list.added('a')) + 1)
  it.each([
    [space, [batch(7, 0, 'a', 'b'), batch(7, 2, 'c')]],
    [space - 1, [batch(7, 0, 'a'), batch(7, 1, 'b')]],
  ])('fill an entry of at most %d bytes', (maxCommandBytes, batches) => {
    const { add, run, answer, sent } = outboxWith({ maxCommandBytes })
    add('a', 'b', 'c')
    run()
    answer(registered(7))
    answer(reduced(8, null, null))
    expect(sent.slice(1)).toEqual(batches)
  })
})

describe('a command that the server refuses', () => {
  it('ends alone, and the others go out again in the same session', () => {
    const { add, run, answer, sent, outbox } = outboxWith()
    const ends = add('a', 'b', 'c')
    run()
    answer(registered(7))
    const { values: changes } = record(outbox.changed$)
    answer({ _tag: 'Refused', at: 1, message: 'no b' })
    expect(ends).toEqual([[], [{ _tag: 'Refused', message: 'no b' }], []])
    expect(changes).toHaveLength(1)
    expect(sent.slice(2)).toEqual([batch(7, 3, 'a', 'c')])
    answer(reduced(9, null, null))
    expect(ends[2]).toEqual([{ _tag: 'Reduced', index: 9 }])
  })

  it('may be reduced if it was sent before: then its end is unknown', () => {
    const { add, run, answer, sent } = outboxWith()
    const ends = add('a', 'b')
    run()
    answer(registered(7))
    answer({ _tag: 'Refused', at: 1, message: 'no b' }, true)
    expect(ends).toEqual([[{ _tag: 'Indeterminate' }], [{ _tag: 'Indeterminate' }]])
    add('c')
    run()
    expect(sent.slice(2)).toEqual([{ _tag: 'Register' }])
  })
})

describe('a session that the log does not know', () => {
  it('is replaced, and the batch goes out again if it was proposed once', () => {
    const { add, run, answer, sent } = outboxWith()
    const ends = add('a')
    run()
    answer(registered(7))
    answer({ _tag: 'UnknownSession', session: sessionId(7) })
    expect(sent.slice(2)).toEqual([{ _tag: 'Register' }])
    answer(registered(9))
    expect(sent.slice(3)).toEqual([batch(9, 0, 'a')])
    answer({ _tag: 'UnknownSession', session: sessionId(7) }, true)
    expect(ends).toEqual([[{ _tag: 'Indeterminate' }]])
    expect(sent).toHaveLength(4)
  })

  it('and an opening without an answer is tried again', () => {
    const { add, run, answer, sent } = outboxWith()
    add('a')
    run()
    answer({ _tag: 'Done' })
    expect(sent).toEqual([{ _tag: 'Register' }, { _tag: 'Register' }])
  })
})

describe('before the state has begun', () => {
  it('commands wait, and those of a later version end when it is known', () => {
    const { outbox, add, run, replica$, sent } = outboxWith({ version: 0 })
    const [early] = add('a')
    const { values: later } = record(outbox.add(rootReducer.validate(list.sorted())))
    run()
    expect([early, later, sent]).toEqual([[], [], []])
    replica$.next({ version: 1, reduced: -1 })
    run()
    expect([early, later, sent]).toEqual([[], [{ _tag: 'NotInForce', since: 2 }], [{ _tag: 'Register' }]])
    expect(record(outbox.add(rootReducer.validate(list.sorted()))).values).toEqual([{ _tag: 'NotInForce', since: 2 }])
  })
})

it('commands are unsettled until the replica has their batch', () => {
  const { outbox, add, run, answer, replica$ } = outboxWith()
  const unsettled = () => outbox.unapplied(replica$.value).map(({ command }) => command?.payload)
  add('a', 'b')
  run()
  answer(registered(7))
  add('c')
  expect(unsettled()).toEqual(['a', 'b', 'c'])
  replica$.next({ version: 1, reduced: 0 })
  expect(unsettled()).toEqual(['c'])
})

it('at a stop, the end of what is in flight is unknown; nothing else was proposed', () => {
  const { outbox, add, run, answer } = outboxWith({ maxPending: 3 })
  const ends = add('a', 'b')
  run()
  answer(registered(7))
  ends.push(...add('c', 'd'))
  const changes = record(outbox.changed$)
  outbox.stop()
  const stopped = { _tag: 'Stopped' }
  expect(ends).toEqual([[{ _tag: 'Indeterminate' }], [{ _tag: 'Indeterminate' }], [stopped], [{ _tag: 'Overloaded', limit: 'maxPending' }]])
  expect(changes.completed).toBe(true)
  expect(add('e')).toEqual([[stopped]])
})
