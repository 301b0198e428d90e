import { fork } from 'node:child_process'
import { join } from 'node:path'
import { until } from './children.js'
import { ask } from './front.js'
import type { Start } from './service.js'

/** The service on three bare Node processes. The first one leads. */
export const startFloor: Start = async ({ folder, ports: all, own }) => {
  const ports = all.slice(0, 3)
  for (const [n, port] of ports.entries()) {
    own(fork(new URL('floorReplica.js', import.meta.url), [String(n), String(all[3]), String(port), join(folder, `log${n}`)]))
    await until('a replica of the floor starts', async () => (await ask(port, 'size')) === 0)
  }
  return { ports }
}
