import { createServer, type Server } from 'node:http'
import type { Socket } from 'node:net'
import { distinctUntilKeyChanged } from 'rxjs'
import { WebSocket } from 'ws'
import { serveStore } from '../../serve/serveStore.js'
import { historyOf } from '../../serve/signing.js'
import { internalsOfStore } from '../../internals.js'
import type { ConnectTuning } from '../../page/options.js'
import type { Cluster } from '../cluster/cluster.js'
import type { Running } from '../cluster/machine.js'
import type { Process } from '../../../../testing/runtime/process.js'
import { watchedServe } from '../throws.js'
import type { UserLink } from './link.js'

/** All replicas serve under this name, as behind a load balancer. */
const siteName = 'simulated'

/** Runs `serveStore` at each replica, with real HTTP and WebSockets over simulated connections. No port is opened. */
export class Web {
  /** The keys with which the servers seal cursors, by the name of their history. */
  readonly pagesKeys = new Map<string | null, string>()
  private readonly servers = new Map<string, { readonly server: Server; readonly process: Process }>()

  constructor(cluster: Cluster) {
    const serve = (running: Running): void => {
      const { host, store, process } = running
      const server = createServer()
      serveStore(store, {
        authenticate: () => true,
        ...watchedServe(cluster),
        server,
        hostNames: [siteName],
        scheduler: process.scheduler,
      }).subscribe()
      internalsOfStore(store)
        .replica$.pipe(distinctUntilKeyChanged('pagesKey'))
        .subscribe(({ pagesKey }) => pagesKey && this.pagesKeys.set(historyOf(pagesKey), pagesKey))
      this.servers.set(host, { server, process })
      process.lifetime.add(() => this.servers.delete(host))
    }
    cluster.opened$.subscribe(serve)
  }

  /** The class `WebSocket` of a page. */
  socketsOf(page: Process, link: UserLink): ConnectTuning['webSocket'] {
    const connect = (url: string): Socket => {
      const there = this.servers.get(link.nextHost ?? new URL(url).hostname)
      const [near, far] = link.connect(page, there?.process)
      if (far !== null) there!.process.after(0, () => there!.server.emit('connection', far))
      // oxlint-disable-next-line typescript/no-unsafe-class-instance-assignment -- HTTP takes any Duplex
      return near as Socket
    }
    return class extends WebSocket {
      constructor(url: string) {
        super(url, { createConnection: () => connect(url), perMessageDeflate: false, headers: { host: siteName } })
      }
    }
  }
}
