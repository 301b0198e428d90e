import type { Caller } from '../../../../src/products/service/caller.js'
import { serial, type SessionId } from '../../../../src/products/service/ids.js'
import type { KvResult } from '../../../../src/products/kv/result.js'
import type { KvStore } from '../../../../src/products/kv/store.js'

/** The id of a write: a serial in a session. */
export type WriteId = Extract<Caller, { readonly _tag: 'Session' }>

interface OwnSession {
  readonly id: SessionId
  first: number
  /** For each serial from `first` on: true if its write has ended. */
  readonly ended: boolean[]
}

/** One slow write holds back the serials of its session. Then the others take a further session, up to so many. */
const maxSessions = 64

/**
 * The sessions of a gateway (§8, thesis §6.3). They give ids to the writes of clients that have none. The store applies
 * an id once and remembers its result, so the gateway may propose it again. The log alone could not say if that is
 * needed: a reply may be lost, a snapshot may have replaced the entry, or a later leader may commit it (Figure 8).
 */
export class OwnSessions {
  private open: ReadonlyArray<OwnSession> = []

  constructor(private readonly store: () => Pick<KvStore, 'appliedIndex' | 'clients' | 'limits'>) {}

  get isFull(): boolean {
    return this.open.length >= maxSessions
  }

  add(id: SessionId): void {
    this.open = [...this.open, { id, first: 0, ended: [] }]
  }

  drop(id: SessionId): void {
    this.open = this.open.filter((session) => session.id !== id)
  }

  /** A new id. Null if that needs another session. */
  take(): WriteId | null {
    const { appliedIndex, clients, limits } = this.store()
    for (const { id, first, ended } of this.open) {
      // The name of a session is the index of its entry.
      if (appliedIndex >= id && clients.sessions.get(id) === undefined) this.drop(id)
      else if (ended.length < limits.maxUnanswered)
        return { _tag: 'Session', session: id, serial: serial(first + ended.push(false) - 1), firstUnanswered: serial(first) }
    }
    return null
  }

  /** The write has ended, or its client has left. With the next write, the store forgets its result. */
  release(write: WriteId): void {
    const session = this.open.find(({ id }) => id === write.session)
    if (session === undefined) return
    session.ended[write.serial - session.first] = true
    for (; session.ended[0] === true; session.first++) session.ended.shift()
  }
}

const ofSession = new Set<KvResult['_tag']>(['UnknownSession', 'SerialAnswered', 'DifferentCommand', 'TooManyUnanswered'])
const beforeSession = new Set<KvResult['_tag']>(['AuthRefused', 'OtherHistory', 'Malformed'])

/** True if the session has ended, or someone else has used it. This attempt was not applied. */
export const isSessionLost = ({ _tag }: KvResult): boolean => ofSession.has(_tag)

/** True if the store has refused an attempt without a look at its remembered results. An earlier one may be applied. */
export const hidesEarlierResult = (result: KvResult): boolean => beforeSession.has(result._tag) || isSessionLost(result)
