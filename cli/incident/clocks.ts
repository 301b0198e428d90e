import type { Message } from '../../src/raft/messages.js'
import type { Inspection } from '../../streams/loop/run.js'
import type { Part } from './rings.js'

/*
 * The servers' clocks, from the messages that they exchanged. A message arrives after it was sent, in both directions.
 * So the fastest message there and the fastest one back enclose the difference of two clocks.
 */

const numberOf = (message: Message): number => ('seq' in message ? message.seq : message.re)

/** The name of a message in its group. All commit notices have the number 0, so their commitIndex tells them apart. */
export const nameOf = (message: Message): string =>
  `${message._tag} ${message.from} ${message.to} ${numberOf(message)} ${'leaderCommit' in message ? message.leaderCommit : ''}`

/** Clocks are compared by one message in this number. The answers to commit notices have no names of their own. */
const oneIn = 8
const isSample = (message: Message): boolean => numberOf(message) > 0 && numberOf(message) % oneIn === 0

/** The process of a server: each begins a clock anew, which its groups share. */
export const runOf = ({ id, run }: Pick<Part, 'id' | 'run'>): string => `${id} ${run}`

export class Clocks {
  /** For each run, the wall time at its time 0, as its machine says. */
  private readonly begins = new Map<string, number>()
  private readonly sent = new Map<string, { readonly run: string; readonly at: number }>()
  /** The shortest time from a run to another, in the clocks of the two. */
  private readonly shortest = new Map<string, Map<string, number>>()
  private readonly arrived: { readonly name: string; readonly run: string; readonly at: number }[] = []

  begin(part: Part): void {
    const run = runOf(part)
    if (!this.begins.has(run)) this.begins.set(run, part.wallMs - part.at)
  }

  see(part: Part, { at, event, effects }: Inspection): void {
    const run = runOf(part)
    const nameIn = (message: Message): string => `${part.group} ${nameOf(message)}`
    if (event._tag === 'Received' && isSample(event.message)) this.arrived.push({ name: nameIn(event.message), run, at })
    for (const effect of effects) if (effect._tag === 'Send' && isSample(effect.message)) this.sent.set(nameIn(effect.message), { run, at })
  }

  /** For each run, what must be added to its time to get the common wall time. The first run is believed. */
  offsets(): ReadonlyMap<string, number> {
    for (const { name, run, at } of this.arrived) {
      const sending = this.sent.get(name)
      if (sending === undefined || sending.run === run) continue
      const from = this.shortest.get(sending.run) ?? new Map<string, number>()
      from.set(run, Math.min(from.get(run) ?? Number.POSITIVE_INFINITY, at - sending.at))
      this.shortest.set(sending.run, from)
    }
    const offsets = new Map<string, number>()
    for (const [first, begin] of this.begins) {
      if (offsets.has(first)) continue
      offsets.set(first, begin)
      const next = [first]
      for (let run = next.shift(); run !== undefined; run = next.shift()) {
        for (const [other, there] of this.shortest.get(run) ?? []) {
          const back = this.shortest.get(other)?.get(run)
          if (offsets.has(other) || back === undefined) continue
          offsets.set(other, offsets.get(run)! - (there - back) / 2)
          next.push(other)
        }
      }
    }
    return offsets
  }
}
