import { interval, Observable, type SchedulerLike, type Subscription } from 'rxjs'

/** A client that takes a long answer, or sends a long request. */
export interface SlowClient {
  /** The bytes that it has still to take, or to send. */
  readonly left: () => number
  /** Ends its call. */
  readonly cut: () => void
}

interface Entry extends SlowClient {
  readonly bytes: number
  readonly begin: (leave: () => void) => void
  /** The bytes that were left at the last look. */
  leftBefore: number | null
}

/** While others wait, a client must take or send so much in so much time. */
const paceBytes = 1 << 18
const paceMs = 10_000

/**
 * Memory for answers, or for requests that are not whole. When it is full, the next ones wait in a queue. A client that
 * makes progress is never cut off. One that stalls is cut off when others wait for its memory.
 */
export class Budget {
  private readonly admitted = new Set<Entry>()
  private readonly waiting = new Set<Entry>()
  private taken = 0
  private paceCheck: Subscription | null = null

  constructor(
    private readonly maxBytes: number,
    private readonly scheduler: SchedulerLike,
  ) {}

  /** Calls `begin` when `bytes` are free. Returns a function that releases them, or leaves the queue. */
  enter(bytes: number, { left, cut }: SlowClient, begin: Entry['begin']): () => void {
    const entry = { bytes, left, cut, begin, leftBefore: null }
    this.waiting.add(entry)
    const leave = (): void => this.leave(entry)
    this.admit()
    return leave
  }

  private leave(entry: Entry): void {
    this.waiting.delete(entry)
    if (this.admitted.delete(entry)) this.taken -= entry.bytes
    this.admit()
  }

  private admit(): void {
    for (const entry of this.waiting) {
      // One may always enter, even if it exceeds the bound alone: a long answer must still be sent.
      if (this.admitted.size > 0 && this.taken + entry.bytes > this.maxBytes) {
        this.paceCheck ??= interval(paceMs, this.scheduler).subscribe(() => this.cutStalled())
        return
      }
      this.waiting.delete(entry)
      this.admitted.add(entry)
      this.taken += entry.bytes
      entry.begin(() => this.leave(entry))
    }
    this.paceCheck?.unsubscribe()
    this.paceCheck = null
  }

  private cutStalled(): void {
    for (const entry of this.admitted) {
      const left = entry.left()
      if (entry.leftBefore !== null && entry.leftBefore - left < paceBytes) entry.cut()
      else entry.leftBefore = left
    }
  }
}

/** The memory of all calls, in parts: neither requests nor long answers keep the others waiting. */
export interface Budgets {
  readonly requests: Budget
  readonly answers: Budget
  readonly longAnswers: Budget
}

export const budgetsOf = (maxBytes: number, scheduler: SchedulerLike): Budgets => ({
  requests: new Budget(maxBytes / 4, scheduler),
  answers: new Budget(maxBytes / 4, scheduler),
  longAnswers: new Budget(maxBytes / 2, scheduler),
})

const longBytes = 1 << 20

/** The memory for the answers to one call. */
export class AnswerBudget {
  private readonly entered: (() => void)[] = []

  /** `pause` is called with true while an answer waits, and then with false. */
  constructor(
    private readonly budgets: Budgets,
    private readonly client: SlowClient,
    private readonly pause: (isPaused: boolean) => void,
  ) {}

  /** Emits once, when `bytes` are reserved for an answer. The answer must be written then. */
  wait(bytes: number): Observable<void> {
    return new Observable((subscriber) => {
      let isAdmitted = false
      const budget = bytes > longBytes ? this.budgets.longAnswers : this.budgets.answers
      const leave = budget.enter(bytes, this.client, (leave) => {
        isAdmitted = true
        this.entered.push(leave)
        subscriber.next()
        subscriber.complete()
        this.pause(false)
      })
      if (!isAdmitted) this.pause(true)
      return () => {
        if (!isAdmitted) leave()
      }
    })
  }

  /** The client has taken all answers, or has left. */
  leave(): void {
    for (const leave of this.entered.splice(0)) leave()
  }
}

/**
 * Lets a client send the rest of a request only when memory is reserved for it. The returned function takes the
 * length of an incomplete request, or 0 if there is none.
 */
export const requestBudget = ({ requests }: Budgets, client: SlowClient, hold: (isHeld: boolean) => void): ((bytes: number) => void) => {
  let expected = 0
  let leave = (): void => undefined
  return (bytes) => {
    if (bytes === expected) return
    expected = bytes
    leave()
    leave = (): void => undefined
    hold(bytes > 0)
    if (bytes > 0) leave = requests.enter(bytes, client, () => hold(false))
  }
}
