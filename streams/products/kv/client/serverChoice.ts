import { BehaviorSubject } from 'rxjs'
import type { Delivery } from '../transport.js'
import type { ClientOptions, ClientTuning } from './options.js'
import type { ServerCondition } from './verdict.js'

/** The most servers that are asked without a pause because others have named them. */
const maxHints = 16

/** Pauses grow slowly without a leader. So the client is late by only a small part of the time of an election. */
const growthWithoutLeader = 1.25
/** A busy server needs relief. */
const growthWhileBusy = 2

/**
 * Chooses the server to ask: the client takes one server for the leader until a report says otherwise. Then it looks
 * for the leader in rounds, and asks each server once in a round. Each report answers how many milliseconds to wait
 * before the next try. A report about a server that is no longer asked changes nothing.
 */
export class ServerChoice {
  readonly target$: BehaviorSubject<string>
  /** True from the time that it leaves a server until one answers as the leader. */
  isSearching = false
  /** The servers that were asked in vain in this round. */
  private readonly asked = new Set<string>()
  /** The servers that have failed in this search. A machine with an old map still names them. */
  private readonly failed = new Set<string>()
  /** The limit of the last pause; 0 if there was none since the last answer. */
  private boundMs = 0

  constructor(
    private readonly endpoints: ReadonlyArray<string>,
    private readonly tuning: Pick<ClientTuning, 'backoffMs' | 'random'>,
  ) {
    this.target$ = new BehaviorSubject(endpoints[0]!)
  }

  get target(): string {
    return this.target$.value
  }

  report(by: string, condition: Exclude<ServerCondition, { readonly _tag: 'TakesLess' }>): number {
    if (condition._tag === 'Leads') return this.answered()
    if (condition._tag === 'Fails') this.failed.add(by)
    return condition._tag === 'Busy' ? this.backoffMs(growthWhileBusy) : this.leave(by, condition.leader)
  }

  answered(): number {
    this.isSearching = false
    this.asked.clear()
    this.failed.clear()
    return (this.boundMs = 0)
  }

  /**
   * Takes the answer of `by` to an empty batch, while the client waits for `silent`. True if the client should give up
   * `silent` for a better server. A server that has failed, or was asked in vain in this round, must say itself that it
   * leads, because others may name a former leader. That counts only during a search: `by` may be another address of
   * `silent`.
   */
  hear(by: string, said: Delivery, silent: string): boolean {
    const named = said._tag === 'Misdirected' && !this.asked.has(said.leader!) && !this.failed.has(said.leader!) ? said.leader : null
    const leader = said._tag === 'Answered' && this.isSearching ? by : named
    if (leader === null || leader === silent) return false
    this.asked.delete(leader)
    this.leave(silent, leader)
    return true
  }

  /** Goes on from `by` to the leader that it has named, or to the next endpoint. A named leader may have died. */
  leave(by: string, leader: string | null = null): number {
    const { asked, endpoints } = this
    if (by !== this.target) return 0
    this.isSearching = true
    asked.add(by)
    const position = endpoints.indexOf(by) + 1
    const isNamed = leader !== null && asked.size < endpoints.length + maxHints
    const order = [...(isNamed ? [leader] : []), ...endpoints.slice(position), ...endpoints.slice(0, position)]
    const next = order.find((server) => !asked.has(server))
    this.target$.next(next ?? order[0]!)
    if (next !== undefined) return 0
    asked.clear()
    return this.backoffMs(growthWithoutLeader)
  }

  private backoffMs(factor: number): number {
    const {
      backoffMs: { min, max },
      random,
    } = this.tuning
    this.boundMs = Math.min(max, Math.max(min, this.boundMs * factor))
    return Math.ceil((this.boundMs * (1 + random())) / 2)
  }
}

/** The endpoints, for what any server can do. The first one is drawn, so that the clients spread over all servers. */
export const inAnyOrder = ({ endpoints, random }: ClientOptions & ClientTuning): ReadonlyArray<string> => {
  const first = Math.floor(random() * endpoints.length)
  return [...endpoints.slice(first), ...endpoints.slice(0, first)]
}
