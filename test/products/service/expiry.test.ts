import { expect, it } from '@jest/globals'
import { BehaviorSubject, take } from 'rxjs'
import { TestScheduler } from 'rxjs/testing'
import { applyAll } from '../../../src/products/kv/apply.js'
import { anonymous } from '../../../src/products/kv/command.js'
import { encodeRequest } from '../../../src/products/kv/requestCodec.js'
import { emptyStore } from '../../../src/products/kv/store.js'
import { expiry } from '../../../streams/products/service/expiry.js'

it('a leader ends a session when a whole time to live has passed since it first saw it unused, and not at 7/8 of it', () => {
  const register = encodeRequest({ caller: anonymous, command: { _tag: 'Register' } })
  const { store } = applyAll(emptyStore(), [{ index: 1, command: register }])
  const scheduler = new TestScheduler((actual, expected) => expect(actual).toEqual(expected))
  scheduler.run(({ expectObservable }) => {
    const commands = { e: { _tag: 'Expire', unusedSince: 2, limit: 1_024 } as const }
    // The first look is after 1 ms, so 8 ms have passed at the ninth.
    expectObservable(expiry({ role$: new BehaviorSubject('Leader' as const), store: () => store, scheduler, ttlMs: 8 }).pipe(take(1))).toBe(
      '---------(e|)',
      commands,
    )
  })
})
