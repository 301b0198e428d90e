/** The code of the application to which a stall is due, with titles such as "the reducer shop/ordered". */
export interface Blame {
  /** Its measured calls took most of the stall. */
  readonly culprit?: string
  /** Without a culprit: the jobs that were running. A job may block after an `await`, where nothing measures it. */
  readonly suspects?: ReadonlyArray<string>
}

interface Run {
  readonly title: string
  readonly since: number
}

const maxSuspects = 5

/** Collects the code that has run between two looks at the event loop. */
export class Culprits {
  private readonly blockedMs = new Map<string, number>()
  private readonly endedMs = new Map<string, number>()
  private readonly running = new Set<Run>()

  constructor(private readonly now: () => number) {}

  /** Notes a synchronous call that has just ended. */
  addCall(title: string, ms: number): void {
    this.blockedMs.set(title, (this.blockedMs.get(title) ?? 0) + ms)
  }

  /** Notes the start of asynchronous work, and returns the function that notes its end. */
  beginRun(title: string): () => void {
    const run = { title, since: this.now() }
    this.running.add(run)
    return () => {
      this.running.delete(run)
      this.endedMs.set(title, Math.max(this.endedMs.get(title) ?? 0, this.now() - run.since))
    }
  }

  /** Explains a stall that has just ended. Code that ran for less than half of the stall does not explain it. */
  blame(forMs: number): Blame {
    const longIn = (times: ReadonlyArray<readonly [string, number]>): ReadonlyArray<string> =>
      times.filter(([, ms]) => ms >= forMs / 2).map(([title]) => title)
    const [culprit] = longIn([...this.blockedMs])
    if (culprit !== undefined) return { culprit }
    const running = Array.from(this.running, ({ title, since }) => [title, this.now() - since] as const)
    // The latest runs come first, because a singleton runs during every stall.
    const suspects = [...new Set(longIn([...this.endedMs, ...running.reverse()]))].slice(0, maxSuspects)
    return suspects.length === 0 ? {} : { suspects }
  }

  /** Forgets the work that has ended. */
  clear(): void {
    this.blockedMs.clear()
    this.endedMs.clear()
  }
}
