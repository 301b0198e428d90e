import { fork } from 'node:child_process'
import { join } from 'node:path'
import { until } from './children.js'
import { ask } from './front.js'
import type { Start } from './service.js'

/** A scan encodes its snapshot in one turn, which must be shorter than an election timeout. */
export const maxScanRows = 100_000

/** The service on three replicas of `openRaft` with a `scanMachine`. */
export const startScan =
  (program: string | URL = new URL('scanReplica.js', import.meta.url)): Start =>
  async ({ folder, ports: all, own }) => {
    const peers = all.slice(0, 3).map((port, n) => `n${n}=127.0.0.1:${port}`)
    const ports = all.slice(3)
    for (const [n, port] of ports.entries()) own(fork(program, [`n${n}`, peers.join(), join(folder, `n${n}`), String(port)]))
    for (const port of ports) await until('a replica of the scan votes', () => ask<boolean>(port, 'isVoter'))
    return { ports, maxRows: maxScanRows }
  }
