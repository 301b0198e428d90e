import { describe, expect, it } from '@jest/globals'
import { defer, EMPTY, interval, type Observable, repeat, switchMap } from 'rxjs'
import { createRaft, memoryNetwork, memoryStorage, utf8, VirtualScheduler } from '../../streams/index.js'
import { commandsOf } from '../given.js'

/* What docs/composing.md says beside its programs. marbles/composing.marbles has its pictures. */

const leading = () => {
  const scheduler = new VirtualScheduler()
  const network = memoryNetwork({ scheduler }).join('n1')
  const server = createRaft({ id: 'n1', network, storage: memoryStorage(['n1']), codec: utf8, scheduler })
  server.start()
  scheduler.runUntil(1_000)
  return { server, scheduler }
}

const valuesOf = <T>(value$: Observable<T>): ReadonlyArray<T> => {
  const values: T[] = []
  value$.subscribe((value) => values.push(value))
  return values
}

describe('whileLeading', () => {
  it.each(['kill', 'close'] as const)('ends the work of a leader at %s(), which a plain switchMap does not', (stop) => {
    const { server, scheduler } = leading()
    const work$ = interval(100, scheduler)
    const ticks = valuesOf(server.whileLeading(work$))
    const plainTicks = valuesOf(server.role$.pipe(switchMap((role) => (role === 'Leader' ? work$ : EMPTY))))
    scheduler.runUntil(1_250)
    server[stop]()
    scheduler.runUntil(1_450)
    expect(ticks).toEqual([0, 1])
    expect(plainTicks).toEqual([0, 1, 2, 3])
  })
})

it('a proposal is sent once, with any number of subscriptions, and again only within defer', () => {
  const { server, scheduler } = leading()
  const applied = valuesOf(commandsOf(server))
  server.propose('left').subscribe().unsubscribe()
  server.propose('repeated').pipe(repeat(2)).subscribe()
  defer(() => server.propose('deferred'))
    .pipe(repeat(2))
    .subscribe()
  scheduler.runUntil(2_000)
  expect(applied.map(({ command }) => command)).toEqual(['left', 'repeated', 'deferred', 'deferred'])
})
