import type { SchedulerLike } from 'rxjs'
import { preciseNow } from '../../../base/time/defaultClock.js'

/** A page that is behind, as the line sees it. Neither method may throw, or the line would stand still for all. */
export interface WaitingPage {
  /**
   * Works on the page's next message for one time slice. The page joins the line again if it needs more. Returns the
   * length of the message, or 0 unless one has become ready.
   */
  prepare(): number
  /** Sends what is ready. */
  pump(): void
}

/** `Urgent` is for the pages that have begun a long message, and for those whose answer waits for its change. */
export type Lane = 'Ordinary' | 'Urgent'

/** A turn ends after this many time slices, or after this time, because the functions of a single page may be slow. */
const slicesInTurn = 16
const turnMs = 2
/** It also ends with this many characters, because a text that pages share is quick to prepare and slow to send. */
const charactersInTurn = 1 << 18

/**
 * The pages of one server that wait to be served. One change may concern all of them, so they are served in turns. A
 * turn is one action of the scheduler, so a heartbeat or the answer to a caller does not wait for the whole line.
 *
 * The turns alternate between two lanes. So a crowd cannot starve a long message, and long messages cannot starve the
 * crowd.
 *
 *   ordinary   (a b c)---(d e f)---(g h)
 *   urgent     -------(b)-------(b)-----     the message of b needs three time slices
 */
export class Line {
  private readonly lanes = { Ordinary: new Set<WaitingPage>(), Urgent: new Set<WaitingPage>() }
  /** True while a turn is scheduled or runs. */
  private isMoving = false

  /** @param onEmpty is called after the turn that has served the last page. */
  constructor(
    private readonly scheduler: SchedulerLike,
    private readonly onEmpty: () => void,
  ) {}

  has(page: WaitingPage): boolean {
    return this.lanes.Ordinary.has(page) || this.lanes.Urgent.has(page)
  }

  /** A page that waits already keeps its place, unless it becomes urgent. */
  add(page: WaitingPage, lane: Lane): void {
    if (this.lanes.Urgent.has(page)) return
    if (lane === 'Urgent') this.lanes.Ordinary.delete(page)
    this.lanes[lane].add(page)
    if (this.isMoving) return
    this.isMoving = true
    this.scheduleTurn('Urgent')
  }

  delete(page: WaitingPage): void {
    this.lanes.Ordinary.delete(page)
    this.lanes.Urgent.delete(page)
  }

  private scheduleTurn(preferred: Lane): void {
    this.scheduler.schedule(() => {
      const lane = this.lanes[preferred].size > 0 ? preferred : otherLane[preferred]
      this.serve(this.lanes[lane])
      this.isMoving = this.lanes.Ordinary.size + this.lanes.Urgent.size > 0
      if (this.isMoving) this.scheduleTurn(otherLane[lane])
      else this.onEmpty()
    })
  }

  /**
   * Makes all messages of a turn first and then sends them, which is faster than alternating. They are sent in the same
   * action, because the rights of a user may change between two actions.
   */
  private serve(pages: Set<WaitingPage>): void {
    const endsAt = preciseNow(this.scheduler) + turnMs
    const served: WaitingPage[] = []
    let characters = 0
    for (const page of pages) {
      pages.delete(page)
      characters += page.prepare()
      served.push(page)
      if (served.length === slicesInTurn || characters >= charactersInTurn || preciseNow(this.scheduler) >= endsAt) break
    }
    for (const page of served) page.pump()
  }
}

const otherLane = { Ordinary: 'Urgent', Urgent: 'Ordinary' } as const
