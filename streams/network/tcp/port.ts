import { BehaviorSubject, merge, mergeMap, Observable } from 'rxjs'
import type { Address } from '../../../src/raft/state/address.js'
import type { Message } from '../../../src/raft/messages.js'
import { messageByteLength } from '../../wire/message.js'
import { type Network, type NetworkError, type NetworkEvent, unknownUser } from '../network.js'
import { isDispensable, tooLong, unsendable } from '../unsendable.js'
import { callingAll } from './caller.js'
import type { Counts } from './counts.js'
import { messageFrameLength } from './frame.js'
import { listening } from './listener.js'
import { settingsFor, type TcpOptions } from './options.js'
import type { Outboxes } from './outboxes.js'
import { TcpSession } from './session.js'
import { socketsOf } from './tlsSockets.js'

/**
 * The port of a machine, and the connections on it. The first server that joins opens them, and the last one that
 * leaves closes them.
 */
export class Port {
  /** Where it listens; null while it does not. */
  readonly address$ = new BehaviorSubject<Address | null>(null)
  private session: TcpSession | null = null

  constructor(
    private readonly options: TcpOptions,
    private readonly counts: Counts,
    private readonly outboxes: Outboxes,
  ) {}

  /** The network for the server of a group. */
  readonly group =
    (group: number): Network =>
    (message$, user = unknownUser) =>
      new Observable<NetworkEvent>((subscriber) => {
        const { options, counts, outboxes } = this
        const isFirst = this.session === null
        const session = (this.session ??= new TcpSession(settingsFor(user, options, group), counts, outboxes))
        if (session.endpointOf(group) !== undefined) return subscriber.error(taken(options.id, group))
        const endpoint = session.join(group, user, subscriber)
        const send = (message: Message): void => {
          const wrong = refusalOf(message, options)
          if (wrong !== null) return isDispensable(message) ? counts.dropped(message.to) : subscriber.error(wrong)
          if (outboxes.to(message.to, endpoint.directories.named(message.to))?.offer(message, group) === true) return
          counts.dropped(message.to)
          endpoint.lostTo(message.to)
        }
        subscriber.add(() => {
          session.leave(endpoint)
          if (!session.isUsed) this.close(session)
        })
        subscriber.add(message$.subscribe({ next: send, error: (error: unknown) => subscriber.error(error) }))
        if (isFirst) this.open(session)
      })

  private open(session: TcpSession): void {
    const onRefused = (reason: string): void => session.emit({ _tag: 'Rejected', from: null, kind: 'handshake', reason })
    const connected$ = socketsOf(this.options, onRefused).pipe(
      mergeMap((sockets) =>
        merge(
          listening(session, sockets, (address) => this.address$.next(address)),
          callingAll(session, sockets),
        ),
      ),
    )
    session.subscription.add(connected$.subscribe({ next: (event) => session.emit(event), error: (error: unknown) => session.fail(error) }))
  }

  private close(session: TcpSession): void {
    this.session = null
    session.end()
    this.address$.next(null)
    this.outboxes.clear()
  }
}

const taken = (id: string, group: number): NetworkError => ({
  _tag: 'AddressInUse',
  message: `${id} has a server of group ${group} in this network already: stop that one first.`,
})

/** Why `message` cannot be sent, which ends the network; null if it can. */
const refusalOf = (message: Message, { maxFrameBytes }: Pick<TcpOptions, 'maxFrameBytes'>): NetworkError | null => {
  const length = messageFrameLength(messageByteLength(message))
  return length > maxFrameBytes ? tooLong(message.to, length, maxFrameBytes) : unsendable(message)
}
