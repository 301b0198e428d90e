import { decodeUtf8, encodeUtf8 } from '../../platform.js'
import type { Answer, Ask } from '../askMessages.js'
import { type MessageSeq, messageSeq, type NodeId, term, type Term } from '../ids.js'
import type { Message } from '../messages.js'
import { decodeNotice, isNotice, type Notice, noticeTo } from '../notices.js'
import type { Propose } from '../proposalMessages.js'
import type { Server } from '../state/server.js'

/*
 * Not in the paper: other protocols share the connections of Raft. Their messages travel inside two of Raft's own, so
 * that networks need not know them. A notice is an `Answer` to no question. The messages of a store
 * are a `Propose` whose first command is empty, because every network carries a `Propose`.
 */

/** What one server can tell another beside Raft. It may be lost, come late, or come twice. */
export type Content =
  | Notice
  /** Commands for the leader of a store, which must reduce them before Raft gets anything. Each request is JSON. */
  | { readonly _tag: 'Batch'; readonly requests: ReadonlyArray<Uint8Array> }
  /** A store compares its wall clock with that of a voter. */
  | { readonly _tag: 'ClockAsked'; readonly askedAt: number }
  /** `isFree`: the question has not waited for a busy event loop. Releases before 0.10.0 ignore that. */
  | { readonly _tag: 'ClockAnswered'; readonly askedAt: number; readonly answeredAt: number; readonly isFree?: true }
  /** A short text from the archive of one replica to those of the others. */
  | { readonly _tag: 'Gossip'; readonly text: string }
  /** Fills a link for a trial. It is too long for a notice, so every receiver drops it. */
  | { readonly _tag: 'Padding' }

export const paddingBytes = 16 << 10

/** For example a notice of a later release. No protocol owns it. */
const unknown = { _tag: 'Unknown' } as const

/** Every message beside Raft, as its receiver sees it. */
export type BesideMessage = Ask | Answer | ((Content | typeof unknown) & Pick<Message, 'from' | 'to' | 'term'>)

export type BesideTag = BesideMessage['_tag']

export type BesideOf<Tag extends BesideTag> = BesideMessage & { readonly _tag: Tag }

/** No server leads in this term, so a release that does not know such a `Propose` ignores it. */
const noTerm = term(0)
const emptyCommand = new Uint8Array(0)
/** Gossip looks like an answer about the clock, with this mark in place of a time. */
const gossipMark = 'gossip'
const freeMark = 'free'

/** The message in which this server sends the content. */
export const messageTo = (server: Server, to: NodeId, content: Content): Message => {
  const propose = (term: Term, heard: MessageSeq, commands: ReadonlyArray<Uint8Array>): Propose => ({
    _tag: 'Propose',
    from: server.id,
    to,
    seq: messageSeq(1),
    term,
    heard,
    commands: [emptyCommand, ...commands],
  })
  const withoutTerm = (...texts: ReadonlyArray<string>): Propose => propose(noTerm, messageSeq(0), texts.map(encodeUtf8))
  switch (content._tag) {
    case 'Batch':
      return propose(server.currentTerm, server.counters.heard, content.requests)
    case 'ClockAsked':
      return withoutTerm(String(content.askedAt))
    case 'ClockAnswered':
      return withoutTerm(String(content.askedAt), String(content.answeredAt), ...(content.isFree ? [freeMark] : []))
    case 'Gossip':
      return withoutTerm(gossipMark, content.text)
    case 'Padding':
      return { _tag: 'Answer', from: server.id, to, re: messageSeq(0), term: server.currentTerm, data: new Uint8Array(paddingBytes) }
    default:
      return noticeTo(server, to, content)
  }
}

/** Decodes a message beside Raft. Null for a message of Raft itself. Never throws. */
export const besideIn = (message: Message): BesideMessage | null => {
  if (message._tag === 'Ask' || (message._tag === 'Answer' && !isNotice(message))) return message
  const content = contentIn(message)
  return content && { ...content, from: message.from, to: message.to, term: message.term }
}

const contentIn = (message: Message): Content | typeof unknown | null => {
  if (message._tag === 'Answer') return decodeNotice(message.data) ?? unknown
  if (message._tag !== 'Propose') return null
  if (message.term === noTerm) return contentWithoutTerm(message.commands.map(decodeUtf8))
  return message.commands[0]?.length === 0 ? { _tag: 'Batch', requests: message.commands.slice(1) } : null
}

const contentWithoutTerm = ([, first, second, third]: ReadonlyArray<string>): Content | typeof unknown => {
  if (first === undefined) return unknown
  if (second === undefined) return { _tag: 'ClockAsked', askedAt: Number(first) }
  if (first === gossipMark) return { _tag: 'Gossip', text: second }
  return { _tag: 'ClockAnswered', askedAt: Number(first), answeredAt: Number(second), ...(third === freeMark && { isFree: true }) }
}

/**
 * True if Raft gets this message at a server where no protocol owns it. Outside a store, a `Batch` is a forwarded
 * proposal whose first command happens to be empty. Of an `Ask` or an `Answer`, Raft reads the term.
 */
export const fallsToRaft = ({ _tag }: BesideMessage): boolean => _tag === 'Batch' || _tag === 'Ask' || _tag === 'Answer'
