import { expect, it } from '@jest/globals'
import { BehaviorSubject, firstValueFrom, Subject, VirtualTimeScheduler } from 'rxjs'
import { catchUp } from '../../../../streams/products/store/serve/freshness.js'
import { historyOf } from '../../../../streams/products/store/serve/signing.js'

it.each([
  ['former', 'Other'],
  ['new', 'Same'],
])('a server that replays the log from before a recovery judges a page of the %s history by the key after it', async (key, log) => {
  const [scheduler, read$] = [new VirtualTimeScheduler(), new Subject()]
  const replica$ = new BehaviorSubject({ appliedIndex: 9, pagesKey: 'former' })
  const store = { replica$, scheduler, hasCaughtUp$: new BehaviorSubject(false), readIndex: () => read$ }
  const hello = { has: { history: historyOf(key), place: { index: 9, term: 3 } } }
  const verdict = firstValueFrom(catchUp(hello as never, { store, options: { scheduler }, hasLeader$: new BehaviorSubject(true) } as never))
  replica$.next({ appliedIndex: 12, pagesKey: 'new' })
  read$.next({ _tag: 'Read' })
  expect(await verdict).toEqual({ _tag: 'CaughtUp', log })
})
