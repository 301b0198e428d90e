import { expect, it, jest } from '@jest/globals'
import { concat, defer, NEVER, noop, of } from 'rxjs'
import { marbles } from 'rxraft/testing'

it('a reading of Temporal.Now in a synchronous test causes one warning', () => {
  const warn = jest.spyOn(console, 'warn').mockImplementation(noop)
  const real = Object.getOwnPropertyDescriptors(Temporal.Now)
  const reading = (read: () => boolean) => marbles('row  a--', { run: () => ({ row: defer(() => concat(of(read() && 'a'), NEVER)) }) })
  reading(() => Temporal.Now.timeZoneId() !== '')
  expect(warn).not.toHaveBeenCalled()
  reading(() => Temporal.Now.zonedDateTimeISO('Asia/Tokyo').timeZoneId === 'Asia/Tokyo')
  expect(warn.mock.calls).toEqual([[expect.stringContaining('reads the real Date or Temporal.Now')]])
  expect(Object.getOwnPropertyDescriptors(Temporal.Now)).toEqual(real)
})
