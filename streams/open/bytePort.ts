import * as t from 'io-ts'
import { randomBytes } from 'node:crypto'
import {
  defer,
  EMPTY,
  filter,
  ignoreElements,
  map,
  merge,
  type Observable,
  ReplaySubject,
  switchMap,
  take,
  tap,
  throwError,
  timeout,
} from 'rxjs'
import { addressByName, nameAt } from '../../src/raft/autopilot/byName.js'
import { Status } from '../../src/raft/autopilot/status.js'
import type { NodeId } from '../../src/raft/ids.js'
import type { Address } from '../../src/raft/state/address.js'
import { unlessThrown } from '../../src/thrown.js'
import { filterMap } from '../base/rx/hotInternals.js'
import type { PeerPort } from '../raft/autopilot/peerPort.js'
import { Endpoint } from '../raft/network/bytes/endpoint.js'
import type { EndpointSettings } from '../raft/network/bytes/options.js'
import type { Network, NetworkEvent, NetworkUser } from '../raft/network/network.js'

/** A probe has the time that TCP has for its greetings. */
const probeTimeoutMs = 2_000

/** An answer repeats the nonce of its probe. So a recorded answer cannot say that a replica is still empty. */
const Content = t.type({ nonce: t.string, status: Status })
type Content = t.TypeOf<typeof Content>

/** The port of a replica on a user's own network. It carries messages and statuses, and never the command line. */
export class BytePort implements PeerPort {
  private readonly endpoint$ = new ReplaySubject<Endpoint>(1)

  constructor(
    private readonly settings: EndpointSettings,
    private readonly slackMs: () => number = () => 0,
  ) {}

  /** Emits what arrives. It outlasts each founding, so the user's `arrived$` has one subscription. */
  run(user: NetworkUser): Observable<NetworkEvent> {
    return defer(() => {
      const endpoint = new Endpoint(this.settings, user)
      this.endpoint$.next(endpoint)
      return endpoint.event$
    })
  }

  address(): Address {
    return addressByName(this.settings.id)
  }

  network(clusterId: string, _peers$: unknown, answer: (status: Status) => Status): Network {
    const answering = (endpoint: Endpoint): Observable<never> =>
      lettersAt(endpoint, 'Probe').pipe(
        tap(({ nonce, status }) => post(endpoint, status.id, 'Answer', { nonce, status: answer(status) })),
        ignoreElements(),
      )
    return (message$) => this.endpoint$.pipe(switchMap((endpoint) => merge(endpoint.carry(clusterId, message$), answering(endpoint))))
  }

  probe(address: Address, status: () => Status): Observable<Status> {
    const to = nameAt(address)
    if (to === null) return throwError(() => new Error('that is an address of TCP, and this replica has a network of its own'))
    const nonce = randomBytes(16).toString('hex')
    const asking = (endpoint: Endpoint): Observable<never> =>
      defer(() => {
        post(endpoint, to, 'Probe', { nonce, status: status() })
        return EMPTY
      })
    const silence$ = throwError(() => new Error('no answer. Check that it runs on this network, with the same `cluster` and secret'))
    return this.endpoint$.pipe(
      switchMap((endpoint) => merge(lettersAt(endpoint, 'Answer'), asking(endpoint))),
      filter((answer) => answer.nonce === nonce && answer.status.id === to),
      map((answer) => answer.status),
      take(1),
      timeout({ first: probeTimeoutMs + this.slackMs(), with: () => silence$, scheduler: this.settings.scheduler }),
    )
  }
}

const post = (endpoint: Endpoint, to: NodeId, kind: 'Probe' | 'Answer', content: Content): void =>
  endpoint.post(to, kind, Buffer.from(JSON.stringify(content)))

/** A replica states only its own status. */
const lettersAt = ({ letter$ }: Endpoint, kind: 'Probe' | 'Answer'): Observable<Content> =>
  letter$.pipe(
    filter(({ envelope }) => envelope.kind === kind),
    filterMap(({ from, content }) => {
      const read = Content.decode(unlessThrown((): unknown => JSON.parse(Buffer.from(content).toString())))
      return read._tag === 'Right' && read.right.status.id === from ? read.right : null
    }),
  )
