import type { Run } from '../../../src/raft/state/runs.js'
import { Ends } from '../ends.js'
import { type MemoryLink, passes, type Ports, type GroupEndpoint } from './ports.js'

/**
 * Simulates the connections that servers see of each other. This network has none, so each pair gets two for a moment,
 * as `tcpNetwork` has, and `Ends` judges what happens to them.
 */
export class HangUps {
  /** `notifyEnded` notifies the group of `link.from` that the process of `link.to` has ended. */
  constructor(
    private readonly ports: Ports,
    private readonly notifyEnded: (link: MemoryLink, group: number) => void,
  ) {}

  /** The process at `left` has ended. The servers that it reached see it; a cut network closes nothing. */
  ended(left: GroupEndpoint): void {
    for (const { id } of this.ports.all())
      if (passes(this.ports.link(id, left.port.id)) && passes(this.ports.link(left.port.id, id))) this.see(id, left, 'refused')
  }

  /** Both connections of the pair break. The next call is answered, or a firewall refuses it. */
  broken(a: string, b: string, next: 'answered' | 'refused'): void {
    for (const [one, other] of [
      [a, b],
      [b, a],
    ] as const)
      for (const endpoint of this.ports.port(other).endpoints.values()) if (endpoint.events !== null) this.see(one, endpoint, next)
  }

  private see(id: string, { port, group, run }: GroupEndpoint, next: 'answered' | 'refused'): void {
    if (id === port.id || (this.ports.port(id).endpoints.get(group)?.events ?? null) === null) return
    const present: Run | null = run === null ? null : run()
    const ends = new Ends(() => this.notifyEnded(this.ports.link(id, port.id), group))
    const [called, answered] = [ends.called(port.id, present), ends.answered(port.id, present)]
    answered()
    ends.refused(port.id) // One connection is left, so this says nothing yet.
    called()
    if (next === 'refused') ends.refused(port.id)
    else ends.answered(port.id, present)
  }
}
