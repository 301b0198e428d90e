import { expect, it } from '@jest/globals'
import type { Effect } from '../src/raft/effect.js'
import { HotByTag } from '../streams/base/rx/hotInternals.js'
import { persist, send } from './effects.js'

it('the effects of a server go to the listeners of all and of some, in the order of their subscriptions', () => {
  const effect$ = new HotByTag<Effect>()
  const seen: string[] = []
  effect$.ofTag(['Send']).subscribe(() => seen.push('first'))
  const all = effect$.subscribe(({ _tag }) => seen.push(_tag))
  effect$.next(send(1))
  effect$.ofTag(['Send', 'Persist']).subscribe(() => seen.push('last'))
  effect$.next(send(1))
  all.unsubscribe()
  effect$.next(persist(7))
  expect(seen).toEqual(['first', 'Send', 'first', 'Send', 'last', 'last'])
})
