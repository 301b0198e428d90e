import { afterEach, expect, it, jest } from '@jest/globals'
import { readFileSync } from 'node:fs'
import { type ListenOptions, Server } from 'node:net'
import { firstValueFrom, from, NEVER } from 'rxjs'
import { tcpNetwork } from '../../streams/node.js'

afterEach(() => void jest.restoreAllMocks())

/** As Node on a machine without IPv6: `::` fails, and no host means IPv4. */
const withoutIpv6 = (): void => {
  const listen = Reflect.get(Server.prototype, 'listen') as (options: ListenOptions, done: () => void) => Server
  jest.spyOn(Server.prototype, 'listen').mockImplementation(function (this: Server, options: ListenOptions, done: () => void) {
    if (options.host !== '::') return listen.call(this, { ...options, host: options.host ?? '127.0.0.1' }, done)
    process.nextTick(() => this.emit('error', Object.assign(new Error('listen EAFNOSUPPORT'), { code: 'EAFNOSUPPORT' })))
    return this
  } as Server['listen'])
}

it('a server that listens at :: starts on a machine without IPv6', async () => {
  withoutIpv6()
  const names = { id: 'n1', clusterId: 'test', incarnation: '1'.repeat(32) }
  const network = tcpNetwork({ ...names, listen: { host: '::', port: 0 }, peers: {}, secret: 'x'.repeat(32) })
  const { port } = await new Promise<{ port: number }>((resolve, reject) => {
    const running = from(network(NEVER)).subscribe({ error: reject })
    void firstValueFrom(network.listening$).then((address) => {
      running.unsubscribe()
      resolve(address)
    }, reject)
  })
  expect(port).toBeGreaterThan(0)
})

it.each([
  ['kubernetes.yaml', "'--listen=::'"],
  ['compose.yaml', "RXRAFT_LISTEN: '::'"],
])('the servers of %s listen on IPv6 too', (file, setting) => expect(readFileSync(`examples/service/${file}`, 'utf8')).toContain(setting))
