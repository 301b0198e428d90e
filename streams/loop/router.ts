import { filter, identity, merge, type MonoTypeOperatorFunction, type Observable, tap } from 'rxjs'
import { besideIn, type BesideMessage, type BesideOf, type BesideTag, fallsToRaft } from '../../src/raft/beside/messages.js'
import { isAuthorized } from '../../src/raft/beside/senders.js'
import type { RaftEvent } from '../../src/raft/event.js'
import type { Message } from '../../src/raft/messages.js'
import type { Server } from '../../src/raft/state/server.js'
import { isOfOlderRelease } from '../../src/raft/state/version.js'
import { filterMap } from '../base/rx/hotInternals.js'
import type { Received } from '../network/inbound.js'

/** A protocol that shares the connections of Raft. It has only the members that it needs. */
export interface Protocol {
  /** Its messages to other servers. */
  readonly message$?: Observable<Message>
  /** The messages beside Raft that it receives. A tag has one owner. */
  readonly owns?: { readonly [Tag in BesideTag]?: (message: BesideOf<Tag>) => void }
  /** Sees all that arrives, from any sender, and changes nothing of it. */
  readonly watch?: (arrived: Arrived) => void
  /** The messages of Raft that it may change or drop. A tag has one screen. */
  readonly screens?: Screens
  /** True for an event of the network that counts as lost. Neither Raft nor any protocol gets it. */
  readonly ignores?: (event: RaftEvent) => boolean
  /** Sees each message that leaves, of Raft or of a protocol. */
  readonly watchSent?: (message: Message) => void
  /** True for a message of Raft that must not leave this server. */
  readonly withholds?: (message: Message) => boolean
}

/** An event of the network for Raft, or a message beside Raft. */
export type Arrived = RaftEvent | BesideMessage

export type Screens = { readonly [Tag in Message['_tag']]?: Screen<Extract<Message, { readonly _tag: Tag }>> }

/** Returns the event that Raft gets in place of this one, or null to drop it. */
type Screen<M extends Message = Message> = (event: Received & { readonly message: M }) => Received | null

/**
 * Stands between the network and the step. It hands each message beside Raft to the protocol that owns its tag, and
 * passes the rest on to Raft. The order of the protocols does not decide who gets a message.
 *
 *   network  --a--F--p--x--a--     a: AppendEntries, p: PreVote, F: Fitness, x: a notice without an owner
 *   owner    -----F-----------
 *   Raft     --a-----------a--     a screen has dropped p
 */
export const router = (
  state$: { readonly value: Server | null },
  protocols: ReadonlyArray<Protocol> = [],
): MonoTypeOperatorFunction<RaftEvent> => {
  if (protocols.length === 0) return identity
  const watchers = protocols.flatMap(({ watch }) => watch ?? [])
  const ignorers = protocols.flatMap(({ ignores }) => ignores ?? [])
  const owners = byTag<(message: BesideMessage) => void>(protocols.map(({ owns }) => owns))
  const screens = byTag<Screen>(protocols.map(({ screens }) => screens))

  const toRaft = (event: RaftEvent): RaftEvent | null => {
    for (const watch of watchers) watch(event)
    if (event._tag !== 'Received') return event
    const screen = screens.get(event.message._tag)
    return screen === undefined ? event : screen(event)
  }
  const toOwner = (message: BesideMessage, { incarnation = null }: Received): null => {
    for (const watch of watchers) watch(message)
    if (isAuthorized(state$.value!, message, incarnation)) owners.get(message._tag)?.(message)
    return null
  }
  return filterMap((event) => {
    // Raft reports such a message, and no protocol may act on it.
    if (event._tag === 'Received' && isOfOlderRelease(event.run)) return event
    for (const ignores of ignorers) if (ignores(event)) return null
    if (event._tag !== 'Received') return toRaft(event)
    const beside = besideIn(event.message)
    const isForRaft = beside === null || (!owners.has(beside._tag) && fallsToRaft(beside))
    return isForRaft ? toRaft(event) : toOwner(beside, event)
  })
}

/** The other direction: Raft's messages, unless a protocol withholds them, and those of the protocols. */
export const withProtocols = (ofRaft$: Observable<Message>, protocols: ReadonlyArray<Protocol> = []): Observable<Message> => {
  const sent$ = merge(
    protocols.reduce((rest$, { withholds }) => (withholds ? rest$.pipe(filter((message) => !withholds(message))) : rest$), ofRaft$),
    ...protocols.flatMap(({ message$ }) => message$ ?? []),
  )
  return protocols.reduce((rest$, { watchSent }) => (watchSent ? rest$.pipe(tap(watchSent)) : rest$), sent$)
}

/** The tables of all protocols as one. */
const byTag = <Handler>(tables: ReadonlyArray<object | undefined>): ReadonlyMap<string, Handler> => {
  const handlers = new Map<string, Handler>()
  for (const [tag, handler] of tables.flatMap((table = {}) => Object.entries(table))) {
    if (handlers.has(tag)) throw new Error(`Two protocols claim the message ${tag}: give it to one of them.`)
    handlers.set(tag, handler as Handler)
  }
  return handlers
}
