import { describe, expect, it } from '@jest/globals'
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { checkSecret, secretsIn } from '../../streams/base/tls/secret.js'
import { secretSockets } from '../../streams/network/tcp/secretSockets.js'
import type { Sockets } from '../../streams/network/tcp/sockets.js'

const [old, fresh] = ['0123456789abcdef'.repeat(4), 'fedcba9876543210'.repeat(4)]
const read = (given: unknown) => secretsIn('secret', given)

describe('a secret', () => {
  it.each([
    ['a list', [old, fresh]],
    ['two lines', `${old}\n${fresh}\n`],
    ['a file of Windows', Buffer.from(`\ufeff${old} \r\n\r\n${fresh}\r\n`)],
    ['UTF-16', Buffer.from(`\ufeff${old}\r\n${fresh}`, 'utf16le')],
    ['a file with a comment', `# the secrets of the cluster in production\n${old}\n${fresh}`],
  ])('as %s has both, in their order', (_, given) => {
    expect(read(given).filter((one) => !one.includes('\n'))).toEqual([old, fresh])
    expect(read(given)[0]).toBe(old)
  })

  it.each([`${old}\nZW5k`, `-----BEGIN OPENSSH PRIVATE KEY-----\n${old}\n-----END OPENSSH PRIVATE KEY-----`])(
    'with a line that could be guessed counts only as a whole: %j',
    (text) => expect(read(`${text}\n`)).toEqual([text]),
  )

  it.each([
    ['', /at least 32/],
    [[], /at least 32/],
    [[old, 'short'], /at least 32/],
    ['# a comment that is long enough to be a secret\nshort', /at least 32/],
    [Buffer.alloc(32, 0xfd), /bytes that are not text/],
  ])('is refused: %j', (given, message) => expect(() => read(given)).toThrow(message))

  it.each(['Bun', 'Deno'])('is refused on %s, with the advice to use tls', (runtime) => {
    Reflect.set(globalThis, runtime, {})
    try {
      expect(() => checkSecret('secret', old)).toThrow(`which ${runtime} lacks: give all servers \`tls\``)
    } finally {
      Reflect.deleteProperty(globalThis, runtime)
    }
  })
})

/** True if the caller gets through within three attempts, and then at once. */
const reaches = async (caller: Sockets, called: Sockets): Promise<boolean> => {
  const server = createServer((socket) => called.accept(socket).subscribe({ error: () => socket.destroy() })).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const attempt = async (): Promise<boolean> => {
    const socket = caller.connect({ host: '127.0.0.1', port: (server.address() as AddressInfo).port })
    const isIn = await once(socket, 'secureConnect').then(Boolean, () => false)
    socket.end()
    return isIn
  }
  const isIn = ((await attempt()) || (await attempt()) || (await attempt())) && (await attempt())
  server.close()
  return isIn
}

it('a secret of two lines works with servers that take it as a whole, or have one of its lines, and with no others', async () => {
  const text = `${old}\n${fresh}`
  const only = (secret: string) => secretSockets([secret])
  const ours = secretSockets(read(text))
  for (const other of [only(text), only(old), only(fresh)])
    expect([await reaches(ours, other), await reaches(other, ours)]).toEqual([true, true])
  expect([await reaches(ours, only('x'.repeat(32))), await reaches(only('x'.repeat(32)), ours)]).toEqual([false, false])
})
