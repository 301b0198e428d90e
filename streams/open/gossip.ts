import { filter, from, merge, type Observable, Subject } from 'rxjs'
import { isMember } from '../../src/raft/beside/senders.js'
import { decodeUtf8, encodeUtf8 } from '../../src/platform.js'
import { messageSeq, term } from '../../src/raft/ids.js'
import type { Message } from '../../src/raft/messages.js'
import { members } from '../../src/raft/state/configuration.js'
import type { Server } from '../../src/raft/state/server.js'
import { carryingAsk, type Network, type NetworkEvent } from '../raft/network/network.js'

/** Carries short texts to the other members, beside the log. A text may be lost, come late, or come twice. */
export interface Gossip {
  readonly heard$: Observable<string>
  readonly tell: (text: string) => void
}

/** A text travels like an answer of the clock check, with this mark in place of a time. So older releases ignore it. */
const mark = 'gossip'
const envelope = { _tag: 'Propose', seq: messageSeq(1), term: term(0), heard: messageSeq(0) } as const

const textIn = (message: Message): string | undefined => {
  if (message._tag !== envelope._tag || message.term !== envelope.term) return undefined
  const [, found, text] = message.commands.map((bytes) => decodeUtf8(bytes))
  return found === mark ? text : undefined
}

/** Adds gossip to the network of an autopilot. The server must use the returned network. */
export const withGossip = (inner: Network, server: () => Server | null): { readonly network: Network; readonly gossip: Gossip } => {
  const told$ = new Subject<Message>()
  const heard$ = new Subject<string>()
  const tell = (text: string): void => {
    const own = server()
    if (own === null) return
    const commands = ['', mark, text].map((part) => encodeUtf8(part))
    for (const to of members(own.log.configuration)) if (to !== own.id) told$.next({ ...envelope, from: own.id, to, commands })
  }
  const takes = (event: NetworkEvent): boolean => {
    if (event._tag !== 'Received') return false
    const text = textIn(event.message)
    if (text !== undefined && isMember(server(), event.message.from, event.incarnation ?? null)) heard$.next(text)
    return text !== undefined
  }
  const network = carryingAsk((message$, user) => from(inner(merge(message$, told$), user)).pipe(filter((event) => !takes(event))))
  return { network, gossip: { heard$, tell } }
}
