import { afterAll, expect, it } from '@jest/globals'
import { once } from 'node:events'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { freePorts } from '../e2e/processes.js'
import { start } from './replicas/site.js'

const sockets: Socket[] = []
const hung = createServer((socket) => sockets.push(socket.on('error', () => undefined))).listen(0, '127.0.0.1')
await once(hung, 'listening')
afterAll(() => {
  hung.close()
  for (const socket of sockets) socket.destroy()
})

it.each(['--replicas', '--endpoints'])('rxraft status %s tells a hung process from one that does not run', async (flag) => {
  const statusAt = async (port: number): Promise<string> =>
    JSON.stringify(await start({}, `status ${flag} 127.0.0.1:${port} --timeout-ms 1000`).ended)
  expect(await statusAt((hung.address() as AddressInfo).port)).toMatch(/Its process seems hung.*A proxy/s)
  expect(await statusAt((await freePorts(1))[0]!)).not.toContain('hung')
})
