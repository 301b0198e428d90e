import { describe, expect, it } from '@jest/globals'
import { either } from 'fp-ts'
import { lastValueFrom, NEVER, of, take, toArray } from 'rxjs'
import { certify, newAuthority } from '../../../cli/certificates/certificate.js'
import { realClock } from '../../../streams/base/time/clock.js'
import { VirtualScheduler } from '../../../streams/base/time/heapScheduler.js'
import { checkCredentials, renewals, credentialsProblem } from '../../../streams/base/tls/credentials.js'
import { rereading } from '../../../streams/base/tls/rereading.js'

const valid = { from: new Date(0), until: new Date(Date.UTC(2100, 0)) }
const authority = await newAuthority('test', valid)
const [n1, n2] = [await certify(authority, { name: 'n1', proves: [] }, valid), await certify(authority, { name: 'n2', proves: [] }, valid)]
const ca = authority.cert

describe('credentials in an option', () => {
  it.each([
    ['all that a server needs', { ca, ...n1 }, ['ca', 'cert', 'key'] as const],
    ['a certificate without authorities, where none are needed', n1, ['cert', 'key'] as const],
    ['only authorities, for a client', { ca }, []],
    ['a stream, whatever it will emit', NEVER, ['ca', 'cert', 'key'] as const],
  ])('may be %s', (_, credentials, needed) => {
    expect(() => checkCredentials('tls', credentials, needed)).not.toThrow()
  })

  it.each([
    ['null', null, 'tls'],
    ['a text', ca, 'tls'],
    ['bytes', { ca: Buffer.from(ca), ...n1 }, 'tls.ca'],
    ['without a key that is needed', { ca, cert: n1.cert }, 'tls.key'],
    ['a certificate with the key of another', { ca, cert: n1.cert, key: n2.key }, 'tls'],
    ['authorities that are none', { ca: n1.key, ...n1 }, 'tls'],
  ])('may not be %s', (_, credentials, option) => {
    expect(() => checkCredentials('tls', credentials, ['cert', 'key'])).toThrow(expect.objectContaining({ name: 'InvalidOption', option }))
  })

  it('for a client, a certificate needs its key', () => {
    expect(() => checkCredentials('tls', { cert: n1.cert }, [])).toThrow('the key is missing')
  })
})

describe('credentials', () => {
  it('may be a value or a stream', async () => {
    const credentials = { ca, ...n1 }
    expect(await lastValueFrom(renewals(credentials).pipe(toArray()))).toEqual([credentials])
    expect(await lastValueFrom(renewals(of(credentials, { ca, ...n2 })).pipe(toArray()))).toEqual([credentials, { ca, ...n2 }])
  })

  it('have trouble with each text that is not a certificate, also with the authorities of clients', () => {
    expect(credentialsProblem({ ca, clientCa: ca, ...n1 })).toBeNull()
    for (const wrong of [{ ca: 'none' }, { clientCa: 'none' }, { cert: 'none' }, { key: 'none' }])
      expect(credentialsProblem({ ca, clientCa: ca, ...n1, ...wrong })).toEqual(expect.stringMatching(/./))
    for (const empty of ['ca', 'clientCa', 'cert', 'key'])
      expect(credentialsProblem({ ca, clientCa: ca, ...n1, [empty]: '' })).toBe(`${empty} is empty`)
  })
})

it('a slow read is never begun a second time', async () => {
  const scheduler = new VirtualScheduler()
  const ends: ((found: either.Either<string, number>) => void)[] = []
  const read = () => new Promise<either.Either<string, number>>((resolve) => ends.push(resolve))
  const seen: number[] = []
  const reading = rereading(read, 'Unusable', { everyMs: 10, onTrouble: () => undefined, scheduler }).subscribe((found) => seen.push(found))
  scheduler.runUntil(35)
  expect(ends).toHaveLength(1)
  ends[0]!(either.right(7))
  await new Promise(setImmediate)
  scheduler.runUntil(39)
  expect([seen, ends.length]).toEqual([[7], 1])
  scheduler.runUntil(40)
  expect(ends).toHaveLength(2)
  reading.unsubscribe()
})

it('what is read again and has not changed is reported once', async () => {
  const found = [either.right('a'), either.right('a'), either.left('No.'), either.left('No.'), either.right('b')]
  const warnings: string[] = []
  const options = { everyMs: 1, onTrouble: (message: string) => warnings.push(message), scheduler: realClock }
  const seen$ = rereading(() => Promise.resolve(found.shift()!), 'Unusable', options)
  expect(await lastValueFrom(seen$.pipe(take(2), toArray()))).toEqual(['a', 'b'])
  expect(warnings).toEqual(['No. What was there before stays in use.'])
})
