import { expect, it } from '@jest/globals'
import { NEVER, Subject, VirtualTimeScheduler } from 'rxjs'
import { keepLastErrors, type ThrownCommand } from '../../streams/replica/admin/lastErrors.js'

const request = { _tag: 'Follow', prefix: '', withPatches: false, withLastErrors: true } as const

it('a replica writes a last error only on request, and forgets it after a day without any', () => {
  const scheduler = new VirtualTimeScheduler(undefined, 23 * 3_600_000)
  const thrown$ = new Subject<ThrownCommand>()
  const lastErrors = keepLastErrors(thrown$, NEVER, scheduler)
  let writes = 0
  thrown$.next({ type: 'short', bytes: 10, line: () => `line ${++writes}` })
  thrown$.next({ type: 'long', bytes: 1 << 17, line: () => 'long' })
  scheduler.flush()
  expect([writes, lastErrors(request)]).toEqual([0, ['line 1']])
  scheduler.maxFrames = 25 * 3_600_000
  scheduler.flush()
  expect([lastErrors(request), scheduler.actions]).toEqual([[], []])
})
