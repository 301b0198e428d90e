import { expect, it, jest } from '@jest/globals'
import { base64Of, bytesOfBase64 } from '../src/base64.js'

it.each([0, 1, 2, 3, 12_287, 12_288, 12_289, 100_000])('%i bytes have the same base64 as in Node', (length) => {
  const bytes = Uint8Array.from({ length }, (_, i) => i * 7)
  expect(base64Of(bytes)).toBe(Buffer.from(bytes).toString('base64'))
  expect(bytesOfBase64(base64Of(bytes))).toEqual(bytes)
})

it('base64 makes no text for each byte', () => {
  const made = jest.spyOn(String, 'fromCharCode')
  base64Of(new Uint8Array(100_000))
  const calls = made.mock.calls.length
  made.mockRestore()
  expect(calls).toBeLessThan(100)
})
