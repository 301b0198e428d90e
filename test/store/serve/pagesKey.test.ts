import { expect, it } from '@jest/globals'
import { BehaviorSubject } from 'rxjs'
import { term } from '../../../src/raft/ids.js'
import type { Server } from '../../../src/raft/state/server.js'
import { pagesKey } from '../../../streams/store/serve/pagesKey.js'
import { termOfNewHistory } from '../../../streams/raft/storage/recoveredTerm.js'
import type { StoreInternals } from '../../../streams/store/internals.js'

it('a server that replays the log from before a recovery gives pages only the key after it', () => {
  const currentTerm = termOfNewHistory(term(3), 'shop')
  const applied = (inTerm: number) => ({ currentTerm, lastApplied: 9, log: { termAt: () => inTerm } }) as unknown as Server
  const [server$, replica$] = [new BehaviorSubject(applied(3)), new BehaviorSubject({ version: 1, pagesKey: 'former' })]
  const keys: string[] = []
  pagesKey({ replica$ } as unknown as StoreInternals, server$).key$.subscribe((key) => keys.push(key))
  replica$.next({ version: 1, pagesKey: 'new' })
  server$.next(applied(currentTerm))
  expect(keys).toEqual(['new'])
})
