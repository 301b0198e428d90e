import { type Observable, Subject } from 'rxjs'
import { messageTo } from '../../src/raft/beside/messages.js'
import type { Message } from '../../src/raft/messages.js'
import { members } from '../../src/raft/state/configuration.js'
import type { Server } from '../../src/raft/state/server.js'
import type { Protocol } from '../loop/router.js'

/** Carries short texts to the other members, beside the log. A text may be lost, come late, or come twice. */
export interface Gossip {
  readonly heard$: Observable<string>
  readonly tell: (text: string) => void
}

/** The server must get the result as one of its protocols. */
export const createGossip = (server: () => Server | null): Gossip & Protocol => {
  const message$ = new Subject<Message>()
  const heard$ = new Subject<string>()
  const tell = (text: string): void => {
    const own = server()
    if (own === null) return
    for (const to of members(own.log.configuration)) if (to !== own.id) message$.next(messageTo(own, to, { _tag: 'Gossip', text }))
  }
  return { heard$, tell, message$, owns: { Gossip: ({ text }) => heard$.next(text) } }
}
