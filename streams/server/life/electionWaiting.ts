import type { SchedulerLike } from 'rxjs'
import {
  afterGraces,
  afterPreVote,
  afterStep,
  type Grace,
  isInGrace,
  noElectionWait,
  waitsWithElection,
  withoutGraces,
} from '../../../src/raft/electionWait.js'
import type { Server } from '../../../src/raft/state/server.js'
import type { Protocol, Screens } from '../../loop/router.js'
import type { Inspection } from '../../loop/run.js'
import type { Warn } from './warnings.js'

/** A few late votes are normal after a fault. */
const lateElectionsToWarn = 10

const advice = `No leader is elected, because the votes of ${lateElectionsToWarn} elections came after their timeouts. The disks or the links are slow, or Node's thread pool is busy. Set \`tolerateSlowness: true\` and keep \`preVote\` on at every server, or raise \`electionTimeoutMs\`.`

/** Keeps the `ElectionWait` of a server. While the server waits, its timer starts again, and pre-votes are dropped. */
export class ElectionWaiting implements Protocol {
  #wait = noElectionWait

  constructor(
    private readonly server: () => Server | null,
    private readonly scheduler: SchedulerLike,
  ) {}

  readonly screens: Screens = {
    PreVote: (event) => {
      const server = this.server()
      if (server !== null) this.#wait = afterPreVote(this.#wait, event.message.from, server, this.scheduler.now())
      return this.waits() ? null : event
    },
  }

  readonly waits = (): boolean => {
    const server = this.server()
    return server !== null && waitsWithElection(this.#wait, server, this.scheduler.now())
  }

  /** True while the leader may block for longer than an election timeout. */
  readonly isInGrace = (): boolean => {
    const server = this.server()
    return server !== null && isInGrace(this.#wait, server, this.scheduler.now())
  }

  /** Takes all graces that the leader asks for at present. */
  grant(graces: ReadonlyArray<Grace>): void {
    this.#wait = afterGraces(this.#wait, graces, this.scheduler.now())
  }

  endGraces(): void {
    this.#wait = withoutGraces(this.#wait)
  }

  /** Takes each step. If the settings forbid waiting for slow votes, it warns after ten late elections in a row. */
  follow(step: Inspection, warn: Warn): void {
    const before = this.#wait.votes.lateElections
    this.#wait = afterStep(this.#wait, step)
    if (before >= lateElectionsToWarn || this.#wait.votes.lateElections < lateElectionsToWarn) return
    const { tolerateSlowness, preVote } = step.after.settings
    if (tolerateSlowness !== true || !preVote) warn(advice)
  }
}
