import { once } from 'node:events'
import { createServer, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { MessageChannel } from 'node:worker_threads'
import { EMPTY } from 'rxjs'
import type { Address } from '../../../src/raft/state/address.js'
import { memoryNetwork } from '../../../streams/network/memory/memoryNetwork.js'
import { messagePortNetwork } from '../../../streams/network/port/messagePortNetwork.js'
import type { Ports } from '../../../streams/network/port/options.js'
import { tcpNetwork } from '../../../streams/network/tcp/tcpNetwork.js'
import type { NetworkConformance } from '../../../streams/testing/conformance/networkConformance.js'
import { seeded } from '../../../streams/testing/random.js'
import { VirtualScheduler } from '../../../streams/base/time/heapScheduler.js'
import { webSocketNetwork } from '../../../streams/network/ws/webSocketNetwork.js'
import { host, nowhere } from '../../network/tcp/cluster.js'

/* The networks of rxraft, and what each promises. */

const reliable = { keepsOrder: true, deliversAll: true, deliversOnce: true }

export const inMemory: NetworkConformance = {
  make: () => {
    const scheduler = new VirtualScheduler()
    const network = memoryNetwork({ scheduler })
    return { join: (id) => network.join(id), scheduler }
  },
  ...reliable,
  tellsUnreachable: true,
  tellsIncarnations: true,
  provesSenders: false,
}

/** Everything that the contract allows. */
export const careless: NetworkConformance = {
  ...inMemory,
  make: () => {
    const scheduler = new VirtualScheduler()
    const faults = { delayMs: { min: 1, max: 20 }, loss: 0.1, duplication: 0.1, reordering: 0.1 }
    const network = memoryNetwork({ scheduler, random: seeded(7), ...faults })
    return { join: (id) => network.join(id), scheduler }
  },
  keepsOrder: false,
  deliversAll: false,
  deliversOnce: false,
}

export const overTcp: NetworkConformance = {
  make: () => {
    const peers: Record<string, Address> = { n1: nowhere, n2: nowhere, n3: nowhere }
    const options = { clusterId: 'test', listen: { host, port: 0 }, peers, backoffMs: { min: 1, max: 20 } }
    return {
      join: (id, incarnation) => {
        const network = tcpNetwork({ id, incarnation, ...options })
        network.listening$.subscribe((address) => (peers[id] = address))
        return network
      },
    }
  },
  ...reliable,
  tellsUnreachable: true,
  tellsIncarnations: true,
  provesSenders: true,
  limitMs: 20_000,
}

/** A channel between each two servers, in one thread. */
export const overPorts: NetworkConformance = {
  make: () => {
    const channels = [new MessageChannel(), new MessageChannel(), new MessageChannel()] as const
    const [a, b, c] = channels
    const peers: Record<string, Ports> = {
      n1: { n2: a.port1, n3: b.port1 },
      n2: { n1: a.port2, n3: c.port1 },
      n3: { n1: b.port2, n2: c.port2 },
    }
    return {
      join: (id) => messagePortNetwork({ id, peers: peers[id]! }),
      end: () => {
        for (const { port1 } of channels) port1.close()
        return EMPTY
      },
    }
  },
  ...reliable,
  tellsUnreachable: true,
  tellsIncarnations: true,
  provesSenders: true,
  limitMs: 20_000,
}

export const overWebSockets: NetworkConformance = {
  make: async () => {
    const servers = new Map<string, Server>()
    const peers: Record<string, string> = {}
    for (const id of ['n1', 'n2', 'n3']) {
      const server = createServer().listen(0, host)
      servers.set(id, server)
      await once(server, 'listening')
      peers[id] = `ws://${host}:${(server.address() as AddressInfo).port}`
    }
    const options = { clusterId: 'test', peers, backoffMs: { min: 1, max: 20 } }
    return {
      join: (id, incarnation) => webSocketNetwork({ id, incarnation, server: servers.get(id)!, token: 'of-the-cluster', ...options }),
      end: () => {
        for (const server of servers.values()) server.close()
        return EMPTY
      },
    }
  },
  ...reliable,
  tellsUnreachable: true,
  tellsIncarnations: true,
  provesSenders: true,
  limitMs: 20_000,
}
