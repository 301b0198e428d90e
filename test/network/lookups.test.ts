import { afterEach, describe, expect, it, jest } from '@jest/globals'
import dns from 'node:dns'
import { once } from 'node:events'
import type { LookupFunction } from 'node:net'
import { Connector } from '../../streams/base/http/connector.js'
import { Lookups } from '../../streams/base/net/lookups.js'
import { secretsIn } from '../../streams/base/tls/secret.js'
import { secretSockets } from '../../streams/network/tcp/secretSockets.js'
import { plainSockets } from '../../streams/network/tcp/sockets.js'

afterEach(() => void jest.restoreAllMocks())

/** A name server that answers when the test says so, with an address or the code of an error. */
const nameServer = () => {
  let now = 0
  const open: { host: string; done: Parameters<LookupFunction>[2] }[] = []
  const lookup: LookupFunction = (host, _, done) => void open.push({ host, done })
  jest.spyOn(dns, 'lookup').mockImplementation(lookup as typeof dns.lookup)
  const lookups = new Lookups(() => now)
  return {
    inFlight: () => open.map(({ host }) => host),
    ask: (host: string) =>
      new Promise((resolve) =>
        lookups.lookup(host, {}, (error, address) => resolve(error === null ? address : (error.code ?? error.message))),
      ),
    pass: (ms: number) => void (now += ms),
    answer: (address: string, afterMs = 0) => {
      now += afterMs
      const { done } = open.shift()!
      if (address.startsWith('E')) done(Object.assign(new Error(address), { code: address }), [])
      else done(null, [{ address, family: 4 }])
    },
  }
}

describe('a name', () => {
  it('has one lookup in flight, and a fresh answer for each connection while that is fast', async () => {
    const { ask, answer, inFlight } = nameServer()
    const first = [ask('a'), ask('a')]
    expect(inFlight()).toEqual(['a'])
    answer('127.0.0.1')
    const later = ask('a')
    answer('127.0.0.2')
    expect(await Promise.all([...first, later])).toEqual(['127.0.0.1', '127.0.0.1', '127.0.0.2'])
  })

  it('that is slow has its last answer at once, and is looked up again', async () => {
    const { ask, answer } = nameServer()
    void ask('a')
    answer('127.0.0.1', 5_000)
    expect(await ask('a')).toBe('127.0.0.1')
    answer('127.0.0.2', 5_000)
    expect(await ask('a')).toBe('127.0.0.2')
  })

  it('that becomes slow has its last answer for the next attempt', async () => {
    const { ask, answer, pass } = nameServer()
    void ask('a')
    answer('127.0.0.1')
    void ask('a')
    pass(1_000)
    expect(await ask('a')).toBe('127.0.0.1')
  })

  it('keeps its address while the name server fails, and loses it when it is gone', async () => {
    const { ask, answer } = nameServer()
    const outcomes = ['127.0.0.1', 'EAI_AGAIN', 'ENOTFOUND', 'EAI_AGAIN'].map((given) => {
      const asked = ask('a')
      answer(given)
      return asked
    })
    expect(await Promise.all(outcomes)).toEqual(['127.0.0.1', '127.0.0.1', 'ENOTFOUND', 'EAI_AGAIN'])
  })

  it('whose lookup never ends keeps only so many callers', async () => {
    const { ask } = nameServer()
    const [oldest] = Array.from({ length: 1_025 }, () => ask('a'))
    expect(await oldest).toBe('The lookup of a does not end.')
  })
})

it('slow names take turns, and hold up no other name', async () => {
  const { ask, answer, inFlight } = nameServer()
  for (const host of 'abc') {
    void ask(host)
    answer('ENOTFOUND', 5_000)
  }
  expect(await Promise.all([ask('a'), ask('b'), ask('c'), ask('b')])).toEqual(Array(4).fill('ENOTFOUND'))
  void ask('fast')
  expect(inFlight()).toEqual(['a', 'fast'])
  answer('ENOTFOUND', 5_000)
  expect(inFlight()).toEqual(['fast', 'b'])
})

it('connections to servers share their lookups', async () => {
  const { answer, inFlight } = nameServer()
  const address = { host: 'n3.test', port: 7501 }
  const calls = [1, 2].flatMap(() => [
    plainSockets.connect(address),
    secretSockets(secretsIn('secret', 'x'.repeat(32))).connect(address),
    new Connector().request({ ...address, isSecure: false }, { headers: {} }).end(),
  ])
  const failed = calls.map((call) => once(call, 'error'))
  expect(inFlight()).toEqual(['n3.test'])
  answer('ENOTFOUND')
  await Promise.all(failed)
})
