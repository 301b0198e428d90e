import { catchError, EMPTY } from 'rxjs'
import type { NodeId } from '../../../src/raft/ids.js'
import type { DispatchEvent } from '../../store/dispatch/dispatch.js'
import type { Store } from '../../store/createStore.js'
import { textOf } from '../../../src/store/values/text.js'
import type { Committed } from '../checkers/record.js'
import type { Window } from '../checkers/window.js'
import { seeded } from '../random.js'
import type { SimulationContext } from '../simulate/context.js'
import { oneOf, whole } from '../simulate/random.js'
import type { Asked } from '../simulate/observer.js'
import type { ClientsOptions, SimulatedMachine, SimulatedClients } from '../simulate/software.js'
import type { BrokenProperty } from '../simulate/violation.js'
import { wrongSearchIn } from './cards.js'
import { ChangesReader } from './changesReader.js'
import { drawCommand, type Journal } from './journal.js'
import type { StoreTruth } from './storeTruth.js'

/** The stores that run, or ran last, by the names of their machines. */
export type Stores = ReadonlyMap<NodeId, Pick<Store<unknown>, 'dispatch' | 'getState' | 'read$' | 'changes' | 'size'>>

/**
 * Programs that dispatch commands, each at its own pace and each time at any server. Like a page, they do not wait for
 * the end of one before the next. Some commands have a user, some are aborted, and some come with a read.
 */
export class StoreClients implements SimulatedClients {
  areCalling = true
  loss = 0
  lostAnswers = 0
  answers = 0
  readonly count: number
  /** How each command ended, by its token; null: it has not ended. */
  private readonly ends = new Map<string, DispatchEvent | null>()
  private readonly random: () => number
  /** The highest number that an answer or a read has shown. A later read shows at least that. */
  private newest = 0
  private readonly reader: ChangesReader
  private staleRead: string | null = null

  constructor(
    { seeds, operationsPerSecond, random }: ClientsOptions,
    private readonly machines: () => ReadonlyArray<SimulatedMachine>,
    private readonly context: SimulationContext,
    private readonly stores: Stores,
    private readonly truth: StoreTruth,
  ) {
    this.random = random
    this.reader = new ChangesReader(machines, stores, context.scheduler, seeded((seeds[0] ?? 0) ^ 1))
    this.count = operationsPerSecond === 0 ? 0 : seeds.length
    const everyMs = Math.max(1, Math.round((seeds.length * 1_000) / operationsPerSecond))
    for (const [i, seed] of seeds.slice(0, this.count).entries()) this.callLater(i + 1, 1, seeded(seed), everyMs)
  }

  /** The number of commands that have not ended. */
  owed = 0

  get areIdle(): boolean {
    return this.owed === 0
  }

  private callLater(client: number, serial: number, random: () => number, everyMs: number): void {
    const work = (): void => {
      const running = this.machines().filter((machine) => machine.running !== null)
      const calls = this.areCalling && running.length > 0
      if (calls) this.dispatch(client, serial, random, this.stores.get(oneOf(random, running).id)!)
      this.callLater(client, calls ? serial + 1 : serial, random, everyMs)
    }
    this.context.scheduler.schedule(work, whole(random, { min: Math.max(1, everyMs >> 1), max: everyMs + (everyMs >> 1) }))
  }

  private dispatch(client: number, serial: number, random: () => number, store: Pick<Store<unknown>, 'dispatch' | 'read$'>): void {
    const { observer, scheduler } = this.context
    const token = `${client}.${serial}`
    const command = drawCommand(random, token)
    const asked: Asked = { client, serial, command, call: scheduler.now() }
    this.ends.set(token, null)
    this.owed++
    const controller = new AbortController()
    if (random() < 0.2) scheduler.schedule(() => controller.abort(token), whole(random, { min: 0, max: 200 }))
    if (random() < 0.3) this.read(store)
    store
      .dispatch(command, { signal: controller.signal, user: oneOf(random, [undefined, `user ${client}`]) })
      .subscribe((end) => observer.attempt(() => this.ended(asked, token, end)))
  }

  private read(store: Pick<Store<unknown>, 'read$'>): void {
    const least = this.newest
    store
      .read$((state) => journalIn(state).count)
      .pipe(catchError(() => EMPTY)) // Its server has stopped.
      .subscribe((count) => {
        if (count < least) this.staleRead ??= `a read saw ${count} commands, and ${least} were acknowledged before it began`
        this.newest = Math.max(this.newest, count)
      })
  }

  private ended(asked: Asked, token: string, end: DispatchEvent): void {
    this.owed--
    if (end._tag === 'Reduced' && typeof end.answer === 'number') this.newest = Math.max(this.newest, end.answer)
    const isLost = 'index' in end && this.losesAnswer()
    this.ends.set(token, isLost ? { _tag: 'Indeterminate' } : end)
    if ('index' in end && !isLost) this.context.observer.gotAnswer(asked, end.index, end._tag)
  }

  private losesAnswer(): boolean {
    this.answers++
    const loses = this.loss > 0 && this.random() < this.loss
    if (loses) this.lostAnswers++
    return loses
  }

  scan(committed: Window<Committed>): BrokenProperty | null {
    const { context, machines, stores, truth } = this
    context.observer.catchUp()
    if (this.staleRead !== null) return { name: 'a read sees every acknowledged command (§8)', message: this.staleRead }
    for (const [token, end] of this.ends) {
      if ((end?._tag === 'Reduced' && end.answer !== truth.numbers.get(token)) || (end?._tag === 'Declined' && end.reason !== token))
        return { name: 'a command gets the reply of its reducer, also after a retry', message: `${token} ended as ${JSON.stringify(end)}` }
      const indexes = truth.indexesOf(token)
      if (isRight(end, indexes)) continue
      const message = `${token} ended as ${end === null ? 'nothing' : JSON.stringify(end)}, and was reduced at [${indexes.join(', ')}]`
      return { name: 'a command is reduced as often as its end says, and never twice (§8)', message }
    }
    const right = textOf(truth.state)
    const { servers } = context.observer.checks.record
    const name = 'in the end all servers have the same state'
    // A server that is no member any more may be behind.
    const current = machines().filter(({ id, running }) => running !== null && servers.get(id)?.now.lastApplied === committed.last)
    if (current.length === 0) return { name, message: `no server has applied entry ${committed.last}, so no state can be compared` }
    for (const { id } of current) {
      const store = stores.get(id)!
      const [state, { bytes }] = [textOf(store.getState()), store.size()]
      if (state !== right) return { name, message: `${id} has ${state}, and the log gives ${right}` }
      if (bytes !== truth.stateBytes) return { name, message: `${id} counts ${bytes} bytes, and the log gives ${truth.stateBytes}` }
      const wrong = wrongSearchIn(journalIn(store.getState()).cards)
      if (wrong !== null) return { name: 'an index finds the rows that have its value', message: `at ${id}, ${wrong}` }
    }
    return this.reader.scan(
      truth,
      current.map(({ id }) => id),
    )
  }
}

const journalIn = (state: unknown): Journal => (state as { readonly journal: Journal }).journal

const isRight = (end: DispatchEvent | null, indexes: ReadonlyArray<number>): boolean => {
  switch (end?._tag) {
    case undefined:
      return false
    case 'Reduced':
      return indexes.length === 1 && indexes[0] === end.index
    case 'Indeterminate':
      return indexes.length <= 1
    default:
      return indexes.length === 0
  }
}
