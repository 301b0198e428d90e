import { describe, expect, it } from '@jest/globals'
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { secretsIn } from '../../../streams/base/tls/secret.js'
import { secretSockets } from '../../../streams/raft/network/tcp/secretSockets.js'
import type { Sockets } from '../../../streams/raft/network/tcp/sockets.js'

const [old, fresh] = ['0123456789abcdef'.repeat(4), 'fedcba9876543210'.repeat(4)]
const read = (given: unknown) => secretsIn('secret', given)

describe('a secret', () => {
  it.each([
    ['a list', [old, fresh]],
    ['two lines', `${old}\n${fresh}\n`],
    ['a file of Windows', Buffer.from(`\ufeff${old} \r\n\r\n${fresh}\r\n`)],
    ['UTF-16', Buffer.from(`\ufeff${old}\r\n${fresh}`, 'utf16le')],
    ['a file with a comment', `# the secrets of the cluster in production\n${old}\n${fresh}`],
  ])('as %s shows the first, and accepts both', (_, given) => {
    const { shown, accepted } = read(given)
    expect([shown[0], accepted.filter((one) => !one.includes('\n') && one !== '')]).toEqual([old, expect.arrayContaining([old, fresh])])
    expect(accepted).not.toContain('# the secrets of the cluster in production')
  })

  it.each([`${old}\nZW5k`, `-----BEGIN OPENSSH PRIVATE KEY-----\n${old}\n-----END OPENSSH PRIVATE KEY-----`])(
    'with a line that could be guessed counts only as a whole: %j',
    (text) => expect(new Set(read(`${text}\n`).accepted)).toEqual(new Set([text])),
  )

  it.each([
    ['', /at least 32/],
    [[], /at least 32/],
    [[old, 'short'], /at least 32/],
    ['# a comment that is long enough to be a secret\nshort', /at least 32/],
    [Buffer.alloc(32, 0xfd), /bytes that are not text/],
  ])('is refused: %j', (given, message) => expect(() => read(given)).toThrow(message))
})

/** True if the caller gets through within two attempts, and then at once. */
const reaches = async (caller: Sockets, called: Sockets): Promise<boolean> => {
  const server = createServer((socket) => called.accept(socket).subscribe({ error: () => socket.destroy() })).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const attempt = async (): Promise<boolean> => {
    const socket = caller.connect({ host: '127.0.0.1', port: (server.address() as AddressInfo).port })
    const isIn = await once(socket, 'secureConnect').then(Boolean, () => false)
    socket.end()
    return isIn
  }
  const isIn = ((await attempt()) || (await attempt())) && (await attempt())
  server.close()
  return isIn
}

it('a secret of two lines works with servers that take it as a whole, or have its first line, and with no others', async () => {
  const text = `${old}\n${fresh}`
  const only = (secret: string) => secretSockets({ shown: [secret], accepted: [secret] })
  const ours = secretSockets(read(text))
  for (const other of [only(text), only(old)]) expect([await reaches(ours, other), await reaches(other, ours)]).toEqual([true, true])
  expect([await reaches(ours, only('x'.repeat(32))), await reaches(only('x'.repeat(32)), ours)]).toEqual([false, false])
})
