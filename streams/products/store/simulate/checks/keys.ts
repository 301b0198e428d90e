import { defaultKeyLimits } from '../../../../../src/idempotency/limits.js'
import { keyOfUser } from '../../../../../src/products/store/log/keys.js'
import { isShort } from '../../../../../src/idempotency/table.js'
import type { StoreCommand } from '../../../../../src/products/store/format/command.js'
import { isBuiltInProblem } from '../../../../../src/products/store/format/problems.js'
import type { DispatchEnding, DispatchOptions } from '../../dispatch/dispatch.js'
import type { AnyApp } from '../application.js'
import { cut } from '../../../../testing/runtime/story.js'
import { commandText, type StoreRun } from '../story.js'
import { canonical, type Change, type History } from './history.js'

/** The end of a command that names its entry. */
export type Acknowledged = Extract<DispatchEnding, { readonly index: number }>

/** A command whose key the table has taken. */
interface KeyedRun {
  readonly change: Change
  /** The history that has its reply. */
  readonly history: History
  /** No leader has taken its key before this time. */
  readonly notBefore: number
}

/** Checks that the command of an idempotency key runs once while the key must be kept, and that all calls end alike. */
export class KeyCheck {
  /** The runs of each key in a history, the newest last. A key runs again after its time. */
  private readonly runs = new Map<History, Map<string, ReadonlyArray<KeyedRun>>>()
  /** The time of the first call with each key, and the different requests that have had it. */
  private readonly calls = new Map<string, { readonly firstAt: number; readonly requests: Set<string> }>()
  private readonly keepMs: number

  constructor(
    private readonly histories: ReadonlyArray<History>,
    { idempotencyKeys, previous }: AnyApp,
    private readonly run: StoreRun,
  ) {
    const releases = [idempotencyKeys, ...(previous === undefined ? [] : [previous.idempotencyKeys])]
    this.keepMs = Math.min(...releases.map((given) => given?.keepMs ?? defaultKeyLimits.keepMs))
  }

  /** Returns the check of the call's end. That gives the history which has the first command, or null. */
  dispatched(
    command: StoreCommand,
    idempotencyKey: string,
    { user, fingerprint }: DispatchOptions,
  ): (end: DispatchEnding) => History | null {
    const key = keyOfUser(idempotencyKey, user)
    const firstHistory = this.histories.length - 1
    const { requests } = this.calls.getOrInsert(key, { firstAt: this.run.time.now, requests: new Set() })
    requests.add(fingerprint ?? canonical([command.type, command.payload]))
    return (end) => {
      if (end._tag === 'DifferentCommand' && requests.size === 1)
        this.fail(command, user, 'ended as DifferentCommand, and no other has had its key.')
      if (!('index' in end)) return null
      const history = this.histories.slice(firstHistory).findLast((one) => this.runsAt(one, key, end.index).some((run) => endsAs(end, run)))
      if (history !== undefined) return history
      const first = this.runsAt(this.histories.at(-1)!, key, end.index).at(-1)
      const why = first === undefined ? 'no command has its idempotency key' : `its key has ended otherwise in entry ${first.change.index}`
      this.fail(command, user, `ended as ${cut(canonical(end), 300)}, and ${why}.`)
      return null
    }
  }

  /** The present history has got a change. */
  logged(change: Change): void {
    const { key, command, problem, term } = change
    const history = this.histories.at(-1)!
    if (term === null) return this.inherit(history, change.index)
    if (key === undefined || (problem !== null && isBuiltInProblem(problem))) return
    const runs = this.runsOf(history, key)
    const last = runs.at(-1)
    // The clocks of the leaders drift, so only half of the time counts.
    if (last !== undefined && this.run.time.now - last.notBefore < this.keepMs / 2)
      this.fail(command!, command!.user, `has run with the idempotency key of entry ${last.change.index}.`)
    const notBefore = last === undefined ? this.calls.get(key)!.firstAt : last.notBefore + this.keepMs / 2
    this.tableOf(history).set(key, [...runs, { change, history, notBefore }])
  }

  /** A history that begins with a snapshot has the keys of that state. */
  private inherit(history: History, index: number): void {
    const former = this.histories.at(-2)
    const isKept = ({ change }: KeyedRun): boolean => change.index <= index
    for (const [key, runs] of former === undefined ? [] : this.tableOf(former)) this.tableOf(history).set(key, runs.filter(isKept))
  }

  private tableOf(history: History): Map<string, ReadonlyArray<KeyedRun>> {
    return this.runs.getOrInsertComputed(history, () => new Map())
  }

  private runsOf(history: History, key: string): ReadonlyArray<KeyedRun> {
    return this.tableOf(history).get(key) ?? []
  }

  /** The runs whose outcome a call in this entry may get. A key can expire and run again within one entry. */
  private runsAt(history: History, key: string, index: number): ReadonlyArray<KeyedRun> {
    const runs = this.runsOf(history, key).filter(({ change }) => change.index <= index)
    return runs.slice(runs.at(-1)?.change.index === index ? -2 : -1)
  }

  private fail(command: StoreCommand, user: string | undefined, what: string): void {
    this.run.story.fail('each command once', `${commandText(command, user)} ${what}`)
  }
}

const endsAs = (end: Acknowledged, { change, history }: KeyedRun): boolean => {
  if (end._tag === 'Threw') return end.message === change.problem || !isShort(canonical({ text: change.problem }))
  if ((end._tag === 'Reduced') !== (change.problem === null)) return false
  if (end.isExpired === true || !history.replies.has(change)) return true
  const reply = canonical(history.replies.get(change))
  return end._tag === 'Reduced' ? canonical(end.answer) === reply : canonical(end.reason) === reply || !isShort(reply)
}
