import { either } from 'fp-ts'
import { nodeId, type NodeId } from '../../src/raft/ids.js'
import { memberOf } from '../../src/raft/state/configuration.js'
import { Groups } from '../../streams/testing/playground/groups.js'
import type { Playing } from '../../streams/testing/playground/playing.js'
import { type Deed, defaultScript, maxRunMs, maxServers, type Script } from '../../streams/testing/playground/script.js'
import { scriptOf, textOf } from '../../streams/testing/playground/text.js'

/** What a click on a server does. Several do one thing or its opposite, by the state of the server. */
export const tools = {
  crash: 'Crash or restart',
  cut: 'Cut off or heal',
  slow: 'Slow its disk',
  wipe: 'Wipe its disk',
  propose: 'Propose a command',
  lead: 'Make it lead',
  add: 'Remove or add',
} as const

export type Tool = keyof typeof tools

/** Each write of a slow disk takes so long. */
const slowMs = 60

/** Browsers and programs for messages cut longer links off. */
export const maxLinkCharacters = 8_000

/** A run as a page shows it: it can go back, and be changed at any time. */
export class Session {
  private playing: Groups
  /** The number of the group that the page shows in full. */
  shown = 0
  /** With parts of a millisecond, so that messages move evenly. The servers are at the last whole one. */
  clockMs = 0
  /** The latest time that was reached, or that the script has. */
  endMs = 0
  private proposals = 0

  constructor(script: Script = defaultScript) {
    this.playing = new Groups(script)
    this.goTo(script.untilMs)
    this.endMs = Math.max(this.endMs, script.actions.at(-1)?.atMs ?? 0)
  }

  /** The session of a link or a file; Left with a sentence if it is none. */
  static of(text: string): either.Either<string, Session> {
    return either.bimap(
      ({ message }: Error) => message,
      (script: Script) => new Session(script),
    )(scriptOf(text))
  }

  /** The runs of all groups. */
  get runs(): ReadonlyArray<Playing> {
    return this.playing.runs
  }

  /** That of the shown one. */
  get run(): Playing {
    return this.runs[this.shown]!
  }

  /** Of all groups. */
  get hash(): string {
    return this.playing.hash
  }

  get script(): Script {
    return this.playing.script
  }

  get isOver(): boolean {
    return this.clockMs >= maxRunMs
  }

  /** The part of a link after its `#`; null if the run is too long for a link. */
  get link(): string | null {
    const text = textOf(this.script)
    return text.length > maxLinkCharacters ? null : text
  }

  get file(): string {
    return `${textOf(this.script, '\n')}\n`
  }

  /** To go back is to run again from the start. */
  goTo(timeMs: number): void {
    this.clockMs = Math.min(Math.max(0, timeMs), maxRunMs)
    const whole = Math.floor(this.clockMs)
    if (whole < this.playing.nowMs) this.playing = new Groups(this.playing.script)
    this.playing.runUntil(whole)
    this.endMs = Math.max(this.endMs, whole)
  }

  /** Goes to the next millisecond in which a server does something, within a second. */
  step(): void {
    const { steps } = this.playing
    const latest = Math.floor(this.clockMs) + 1_000
    while (this.playing.steps === steps && this.clockMs < latest && !this.isOver) this.goTo(Math.floor(this.clockMs) + 1)
  }

  /** What the tool does to the server now. */
  deedOf(tool: Tool, id: NodeId, run = this.run): readonly [deed: Deed, detail?: string] {
    const machine = run.machines.find((machine) => machine.id === id)
    switch (tool) {
      case 'crash':
        return [machine?.running === null ? 'restart' : 'crash']
      case 'cut':
        return [machine?.isCutOff === true ? 'heal' : 'cut']
      case 'slow':
        return ['slow', String(machine?.fsyncMs === slowMs ? this.script.fsyncMs : slowMs)]
      case 'propose':
        return ['propose', String.fromCharCode(97 + (this.proposals % 26))]
      case 'add':
        return [this.isMember(id, run) ? 'remove' : 'add']
      default:
        return [tool]
    }
  }

  /** False if the run is full. */
  use(tool: Tool, id: NodeId, run = this.run): boolean {
    const isDone = this.act(id, ...this.deedOf(tool, id, run))
    if (isDone && tool === 'propose') this.proposals++
    return isDone
  }

  /** Cuts the link between two servers, or heals it. False if the run is full. */
  cutLink(a: NodeId, b: NodeId, run = this.run): boolean {
    return this.act(a, run.hasCutLink(a, b) ? 'heal' : 'cut', b)
  }

  private act(id: NodeId, deed: Deed, detail?: string): boolean {
    const isDone = this.playing.act(deed, id, detail)
    this.clockMs = this.playing.nowMs
    // What was to come is dropped, so the run ends here.
    this.endMs = this.clockMs
    return isDone
  }

  /** True if the server counts: its name and its disk are those of a member. */
  isMember(id: NodeId, run = this.run): boolean {
    const { leader } = run
    const configuration = run.stateOf(leader?.id ?? id)?.log.configuration
    const member = configuration === undefined ? undefined : memberOf(configuration, id)
    const incarnation = run.stateOf(id)?.incarnation
    return member !== undefined && (member.incarnation === null || member.incarnation === incarnation)
  }

  /** The name for one more server; null if there are enough, or several groups. */
  get nextServer(): NodeId | null {
    const next = this.run.machines.length + 1
    return next > maxServers || this.runs.length > 1 ? null : nodeId(`n${next}`)
  }
}
