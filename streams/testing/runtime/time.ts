import { setImmediate } from 'node:timers'
import { VirtualScheduler } from '../../base/time/heapScheduler.js'

class Timeline extends VirtualScheduler {
  /** The number of actions that were scheduled. */
  scheduled = 0

  /** The time until the next action. */
  get waitMs(): number {
    return this.hasTurn() ? 0 : this.nextDue() - this.now()
  }

  override enqueue(...action: Parameters<VirtualScheduler['enqueue']>): void {
    this.scheduled++
    super.enqueue(...action)
  }
}

/**
 * The virtual time of a run, on two timelines. The protocol's stands still while the cluster has nothing to do, and
 * goes on as soon as it gets work. So an idle night costs no heartbeats, and each timer of the application is on time.
 *
 *   application   -d----------------t---------
 *   protocol      h-ah-h            -ah-h          d, t: a command. a: appended. h: a heartbeat
 */
export class Time {
  /** For users, pages, stores and their jobs. */
  readonly application = new Timeline()
  /** For Raft, the autopilot, disks and the network between replicas. */
  readonly protocol = new Timeline()
  /** The number of actions since the time has last moved. */
  actionsAtOnce = 0
  private restsAt: number | null = null

  get now(): number {
    return this.application.now()
  }

  /** Stops the protocol's timeline until something is scheduled on it. */
  rest(): void {
    if (this.protocol.waitMs > 0) this.restsAt = this.protocol.scheduled
  }

  wake(): void {
    this.restsAt = null
  }

  /** Runs the next action. */
  step(): void {
    const { application, protocol } = this
    const isResting = this.restsAt === protocol.scheduled
    const next = isResting || application.waitMs < protocol.waitMs ? application : protocol
    const { waitMs } = next
    this.actionsAtOnce = waitMs === 0 ? this.actionsAtOnce + 1 : 0
    application.moveTo(application.now() + waitMs)
    if (!isResting) protocol.moveTo(protocol.now() + waitMs)
    next.step()
  }
}

/** One turn of the event loop has so many steps. */
const stepsPerTurn = 512

/** Calls `step` until it returns false. Node lets all promises settle between two callbacks of `setImmediate`. */
export const drive = (step: () => boolean): Promise<void> =>
  new Promise((resolve) => {
    let [left, goesOn] = [0, true]
    const next = (): void => {
      goesOn &&= step()
      if (--left > 0) return
      if (goesOn) for (left = 0; left < stepsPerTurn; left++) setImmediate(next)
      else resolve()
    }
    setImmediate(next)
  })
