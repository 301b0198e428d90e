import { NEVER, tap, timer } from 'rxjs'
import { present } from '../../../streams/base/rx/present.js'
import type { Tick } from '../../../streams/store.js'
import type { World } from './world.js'

const everyMs = 1_000

/** Runs a singleton and a schedule of each kind on every replica of a world, and judges their runs. */
export class Jobs {
  readonly begun = new Set<string>()
  /** The planned times of `atLeastOnce` whose runs came to their end. */
  private readonly ended = new Set<number>()
  private readonly holders: { readonly term: number; readonly token: number }[] = []

  constructor(
    private readonly world: World,
    private readonly say: (check: 'tick once' | 'every tick' | 'rising tokens', why: string) => void,
  ) {
    world.onStart = (store) => {
      for (const runs of ['atMostOnce', 'atLeastOnce'] as const)
        store.schedule(runs, { everyMs, runs, missed: 'all' }, (tick) => this.run(runs, tick)).subscribe()
      store.singleton('hold', ({ token }) => this.hold(present(store.raft.state$)!.currentTerm, token)).subscribe()
    }
  }

  /** When the faults are over, no tick of `atLeastOnce` is missing. */
  judge(): void {
    const { world, ended } = this
    const now = world.now
    if (world.until(() => Math.max(...ended) >= now, 60_000) === null) return this.say('every tick', 'the schedule stands still')
    for (let at = Math.min(...ended); at < now; at += everyMs) if (!ended.has(at)) this.say('every tick', `no run of ${at} has ended`)
  }

  private run(name: string, { at, isRepeat }: Tick) {
    const key = `${name} ${at}`
    if (this.begun.has(key) && (name === 'atMostOnce' || !isRepeat)) this.say('tick once', `${key} was claimed twice`)
    this.begun.add(key)
    return timer(this.world.whole(0, 300), this.world.scheduler).pipe(tap(() => name === 'atLeastOnce' && this.ended.add(at)))
  }

  private hold(term: number, token: number) {
    const other = this.holders.find((one) => (one.term <= term ? one.token >= token : one.token <= token))
    if (other !== undefined) this.say('rising tokens', `term ${term} has ${token}, and term ${other.term} has ${other.token}`)
    this.holders.push({ term, token })
    return NEVER
  }
}
