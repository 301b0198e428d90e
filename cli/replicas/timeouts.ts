import { slackOfConnection } from '../../src/raft/lag.js'
import { maxLagMs } from '../../src/raft/stalls.js'
import { hungSentence } from '../client/hung.js'

const calmWelcomeMs = 3_000
/** The default limits have room for less slack, so such replicas count as calm. */
const minSlackMs = slackOfConnection(250)
const maxSlackMs = slackOfConnection(maxLagMs)
const assumedSlackMs = slackOfConnection(1_000)
/** A read and then a write take as many turns as this many connections. */
const connectionsOfAnswer = 3

const busySentence = 'The event loops of the replicas are busy (BusyEventLoop): give the command more time with --timeout-ms.'

/**
 * The time limits of one command. Each step of a request waits for a turn of a replica's event loop. So the default
 * limits grow by the slack that the last welcome has named. The user's limit, `givenMs`, never grows.
 */
export class Timeouts {
  /** Null until a replica has answered, and again when all have fallen silent. */
  private toldMs: number | null = null
  private assumedMs = 0
  private silences = 0

  constructor(
    readonly givenMs: number | undefined,
    /** The number of replicas that the user has named. */
    private readonly named: number,
  ) {}

  private get slackMs(): number {
    return this.toldMs ?? this.assumedMs
  }

  private get isBusy(): boolean {
    return this.toldMs !== null && this.toldMs > 0
  }

  hear(slackMs: number): void {
    this.toldMs = slackMs < minSlackMs ? 0 : Math.min(slackMs, maxSlackMs)
    this.assumedMs = 0
    this.silences = 0
  }

  /** The user's limit lengthens this wait only if the next replica would be no quicker. */
  welcomeMs(): number {
    if (this.givenMs === undefined) return calmWelcomeMs + this.slackMs
    const isNoneQuicker = this.isBusy || (this.toldMs === null && this.named === 1)
    return Math.min(this.givenMs, calmWelcomeMs + (isNoneQuicker ? maxSlackMs : this.assumedMs))
  }

  limitMs(calmMs: number): number {
    return this.givenMs ?? calmMs + connectionsOfAnswer * this.slackMs
  }

  /** Notes that a replica has accepted a connection but sent no welcome, and returns the sentence about it. */
  noteSilence(waitedMs: number): string {
    this.silences++
    if (this.isBusy) return `It accepts the connection, but gives no answer within ${waitedMs} ms. ${busySentence}`
    return this.toldMs === null ? hungSentence(waitedMs, mayOnlyBeBusy) : hungSentence(waitedMs)
  }

  /** Null unless the replicas have said that they are busy. */
  busyNote(): string | null {
    return this.isBusy ? busySentence : null
  }

  /**
   * Call it after a round in which no replica has sent a welcome. True if they deserve another try with more time:
   * several were silent, and it is likelier that they are all busy than that they all hang. That try must fit into the
   * user's limit, of which `spentMs` are gone, although it waits for `inRow` replicas one after another.
   */
  assumeBusy(spentMs: number, inRow: number): boolean {
    const slackMs = this.givenMs === undefined ? assumedSlackMs : Math.floor((this.givenMs - spentMs) / inRow) - calmWelcomeMs
    if (this.isBusy || this.assumedMs > 0 || this.silences < 2 || slackMs <= 0) return false
    this.toldMs = null
    this.assumedMs = Math.min(slackMs, maxSlackMs)
    return true
  }
}

const mayOnlyBeBusy = 'It may be suspended, or its event loop may only be busy: try a longer --timeout-ms.'
