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
import type { PeerPort } from './autopilot/peerPort.js'
import { Endpoint } from '../network/bytes/endpoint.js'
import type { EndpointSettings } from '../network/bytes/options.js'
import type { Network, NetworkEvent, NetworkUser } from '../network/network.js'

/** A probe has the time that TCP has for its greetings. */
const probeTimeoutMs = 2_000

/*
 * A status counts as the present word of its replica, but a broker may deliver it late, or a recording of it. It could
 * then bring back a former member, or stop a restored replica. So each status repeats what its receiver has just said:
 *
 *   asker   --Knock----------Probe-----------     all four have the asker's nonce
 *   other   --------Ticket---------Answer----     the probe repeats the ticket
 */

/** The nonce of a port, and a time of its clock. */
const Ticket = t.type({ port: t.string, at: t.number })

const steps = {
  Knock: t.type({ nonce: t.string }),
  Ticket: t.type({ nonce: t.string, ticket: Ticket }),
  Probe: t.type({ nonce: t.string, ticket: Ticket, status: Status }),
  Answer: t.type({ nonce: t.string, status: Status }),
}
type Step = keyof typeof steps
type Content<S extends Step> = t.TypeOf<(typeof steps)[S]>

const drawnNonce = (): string => randomBytes(16).toString('hex')

/** The port of a replica on a user's own network. It carries messages and statuses, and never the command line. */
export class BytePort implements PeerPort {
  private readonly endpoint$ = new ReplaySubject<Endpoint>(1)
  private readonly nonce = drawnNonce()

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
    const { scheduler } = this.settings
    const answering = (endpoint: Endpoint): Observable<never> =>
      merge(
        lettersAt(endpoint, 'Knock').pipe(
          tap(({ from, nonce }) => post(endpoint, from, 'Ticket', { nonce, ticket: { port: this.nonce, at: scheduler.now() } })),
        ),
        lettersAt(endpoint, 'Probe').pipe(
          filter(({ ticket }) => ticket.port === this.nonce && scheduler.now() - ticket.at <= this.timeoutMs),
          filter(({ from, status }) => status.id === from),
          tap(({ from, nonce, status }) => post(endpoint, from, 'Answer', { nonce, status: answer(status) })),
        ),
      ).pipe(ignoreElements())
    return (message$) => this.endpoint$.pipe(switchMap((endpoint) => merge(endpoint.carry(clusterId, message$), answering(endpoint))))
  }

  probe(address: Address, status: () => Status): Observable<Status> {
    const to = nameAt(address)
    if (to === null) return throwError(() => new Error('that is an address of TCP, and this replica has a network of its own'))
    const nonce = drawnNonce()
    const ask = <S extends Step, R extends Step>(endpoint: Endpoint, step: S, content: Content<S>, reply: R): Observable<Content<R>> =>
      merge(
        lettersAt(endpoint, reply).pipe(filter((letter) => letter.from === to && letter.nonce === nonce)),
        defer(() => {
          post(endpoint, to, step, content)
          return EMPTY
        }),
      ).pipe(take(1))
    const asking = (endpoint: Endpoint): Observable<Content<'Answer'>> =>
      ask(endpoint, 'Knock', { nonce }, 'Ticket').pipe(
        switchMap(({ ticket }) => ask(endpoint, 'Probe', { nonce, ticket, status: status() }, 'Answer')),
      )
    const silence$ = throwError(() => new Error('no answer. Check that it runs on this network, with the same `cluster` and secret'))
    return this.endpoint$.pipe(
      switchMap(asking),
      map((answer) => answer.status),
      filter(({ id }) => id === to),
      take(1),
      timeout({ first: this.timeoutMs, with: () => silence$, scheduler: this.settings.scheduler }),
    )
  }

  private get timeoutMs(): number {
    return probeTimeoutMs + this.slackMs()
  }
}

const post = <S extends Step>(endpoint: Endpoint, to: NodeId, step: S, content: Content<S>): void =>
  endpoint.post(to, step, Buffer.from(JSON.stringify(content)))

const lettersAt = <S extends Step>({ letter$ }: Endpoint, step: S): Observable<Content<S> & { readonly from: NodeId }> =>
  letter$.pipe(
    filter(({ envelope }) => envelope.kind === step),
    filterMap(({ from, content }) => {
      const codec: t.Decoder<unknown, Content<S>> = steps[step]
      const read = codec.decode(unlessThrown((): unknown => JSON.parse(Buffer.from(content).toString())))
      return read._tag === 'Right' ? { ...read.right, from } : null
    }),
  )
