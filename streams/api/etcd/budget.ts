import { interval, Observable, type SchedulerLike, type Subscription } from 'rxjs'

/** A client that takes a long answer, or sends a long request. */
export interface Slow {
  /** The bytes that it has still to take, or to send. */
  readonly left: () => number
  /** Ends its call. */
  readonly cut: () => void
}

interface Entry extends Slow {
  readonly bytes: number
  readonly begin: (leave: () => void) => void
  /** The bytes that were left at the last look. */
  leftBefore: number | null
}

/** While others wait, a client must take or send so much in so much time. */
const paceBytes = 1 << 18
const paceMs = 10_000

/**
 * Memory for answers, or for requests that are not whole. When it is full, the next ones wait in a line. A client that
 * goes on is never cut. One that stands still is, when others wait for its room.
 */
export class Room {
  private readonly inside = new Set<Entry>()
  private readonly line = new Set<Entry>()
  private taken = 0
  private looking: Subscription | null = null

  constructor(
    private readonly maxBytes: number,
    private readonly scheduler: SchedulerLike,
  ) {}

  /** Calls `begin` when there is room for so many bytes. Returns a function that gives it back, or leaves the line. */
  enter(bytes: number, { left, cut }: Slow, begin: Entry['begin']): () => void {
    const entry = { bytes, left, cut, begin, leftBefore: null }
    this.line.add(entry)
    const leave = (): void => this.leave(entry)
    this.letIn()
    return leave
  }

  private leave(entry: Entry): void {
    this.line.delete(entry)
    if (this.inside.delete(entry)) this.taken -= entry.bytes
    this.letIn()
  }

  private letIn(): void {
    for (const entry of this.line) {
      // One may always enter, even if it exceeds the bound alone: a long answer must still be sent.
      if (this.inside.size > 0 && this.taken + entry.bytes > this.maxBytes) {
        this.looking ??= interval(paceMs, this.scheduler).subscribe(() => this.look())
        return
      }
      this.line.delete(entry)
      this.inside.add(entry)
      this.taken += entry.bytes
      entry.begin(() => this.leave(entry))
    }
    this.looking?.unsubscribe()
    this.looking = null
  }

  private look(): void {
    for (const entry of this.inside) {
      const left = entry.left()
      if (entry.leftBefore !== null && entry.leftBefore - left < paceBytes) entry.cut()
      else entry.leftBefore = left
    }
  }
}

/** The memory of all calls, in parts: neither requests nor long answers keep the others waiting. */
export interface Budgets {
  readonly requests: Room
  readonly answers: Room
  readonly longAnswers: Room
}

export const budgetsOf = (maxBytes: number, scheduler: SchedulerLike): Budgets => ({
  requests: new Room(maxBytes / 4, scheduler),
  answers: new Room(maxBytes / 4, scheduler),
  longAnswers: new Room(maxBytes / 2, scheduler),
})

const longBytes = 1 << 20

/** The room for the answers to one call. */
export class AnswerBudget {
  private readonly entered: (() => void)[] = []

  /** `pause` is called with true while an answer waits, and then with false. */
  constructor(
    private readonly rooms: Budgets,
    private readonly client: Slow,
    private readonly pause: (isPaused: boolean) => void,
  ) {}

  /** Emits once, when there is room for an answer of so many bytes. It must be written then. */
  wait(bytes: number): Observable<void> {
    return new Observable((subscriber) => {
      let isInside = false
      const room = bytes > longBytes ? this.rooms.longAnswers : this.rooms.answers
      const leave = room.enter(bytes, this.client, (leave) => {
        isInside = true
        this.entered.push(leave)
        subscriber.next()
        subscriber.complete()
        this.pause(false)
      })
      if (!isInside) this.pause(true)
      return () => {
        if (!isInside) leave()
      }
    })
  }

  /** The client has taken all answers, or has left. */
  leave(): void {
    for (const leave of this.entered.splice(0)) leave()
  }
}

/**
 * Lets a client send the rest of a request only when there is room for it. The returned function is told how long a
 * request is whose rest is missing; 0: there is none.
 */
export const requestBudget = ({ requests }: Budgets, client: Slow, hold: (isHeld: boolean) => void): ((bytes: number) => void) => {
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
