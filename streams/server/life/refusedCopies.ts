import type { SchedulerLike } from 'rxjs'
import { byCodeUnit } from '../../../src/raft/ids.js'
import type { Rejected } from '../../network/network.js'

/** A copy calls about every second. */
const reportedMs = 10_000

/** The servers that call again and again from a copy of their data directory. */
export class RefusedCopies {
  readonly #refusedAt = new Map<string, number>()

  constructor(private readonly scheduler: Pick<SchedulerLike, 'now'>) {}

  readonly note = ({ kind, from }: Rejected): void => {
    if (kind === 'copy' && from !== null) this.#refusedAt.set(from, this.scheduler.now())
  }

  readonly names = (): ReadonlyArray<string> => {
    const since = this.scheduler.now() - reportedMs
    for (const [id, at] of this.#refusedAt) if (at < since) this.#refusedAt.delete(id)
    return [...this.#refusedAt.keys()].sort(byCodeUnit)
  }
}
