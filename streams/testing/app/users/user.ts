import { firstValueFrom } from 'rxjs'
import type { WaitOptions } from '../../../base/abort.js'
import { Dispatched, type DispatchError, type DispatchEvent } from '../../../store/dispatch/dispatch.js'
import type { State } from '../../../../src/store/reduce/reducing.js'
import type { Command } from '../../../store/define/slice.js'
import { ReadError } from '../../../raft/sinks/reading.js'
import { oneOf, whole } from '../../simulate/random.js'
import type { SimulatedUser } from '../application.js'
import type { Cluster } from '../cluster/cluster.js'
import type { TunedOptions } from '../options.js'
import { endOf, Process, randomFor } from '../runtime/process.js'
import { commandText, stateText } from '../story.js'
import { isExpected, isNamed } from '../throws.js'
import { Browser } from './browser.js'
import type { UserCode } from './code.js'
import type { Web } from './web.js'

/** A person who visits the application again and again, and outlives pages and replicas. */
export class User {
  readonly browser: Browser | null
  visits = 0
  /** The ways in which the commands of this user have ended. */
  readonly ends = new Set<DispatchEvent['_tag']>()
  /** The code of the present visit. */
  private code: UserCode
  private isVisiting = false
  private readonly process: Process
  private readonly leaving = new AbortController()
  /** The commands that have not ended. */
  private readonly pending = new Map<Dispatched, Command>()

  constructor(
    readonly name: string,
    private readonly cluster: Cluster,
    web: Web | null,
  ) {
    this.process = new Process(name, cluster.run)
    this.code = cluster.userCodeOf(cluster.app.version)
    this.browser = web === null ? null : new Browser(name, cluster, web)
  }

  begin({ visits, pauseMs }: TunedOptions): void {
    const most = (typeof visits === 'object' ? visits[this.name] : visits) ?? Infinity
    this.process.enter(() => void this.visit(most, pauseMs).catch(this.process.threw))
  }

  leave(): void {
    this.process.enter(() => this.leaving.abort())
  }

  whyBusy(): string | null {
    const [command] = this.pending.values()
    if (command !== undefined) return `${this.name} still waits for the end of ${commandText(command)}.`
    return this.isVisiting
      ? `The visit of ${this.name} does not end. End its loop when \`signal\` aborts, or raise \`eventuallyMs\`.`
      : null
  }

  private async visit(most: number, pauseMs: number): Promise<void> {
    const { name, process, cluster } = this
    const user = this.asSeenByVisits()
    await this.browser?.logIn()
    while (this.visits < most) {
      await process.sleep(whole(user.random, { min: 1, max: pauseMs }))
      if (user.signal.aborted) return
      this.visits++
      this.isVisiting = true
      this.code = this.browser?.code ?? cluster.userCodeOf(cluster.truth.history.last.version)
      try {
        await endOf(this.code.users![name]!(user))
      } catch (error) {
        if (!isExpected(error) && !(user.signal.aborted && isNamed(error, 'AbortError'))) throw error
      }
      this.isVisiting = false
    }
  }

  private asSeenByVisits(): SimulatedUser<State> {
    const { name, process, cluster, browser } = this
    const random = randomFor(cluster.run.seed, `visits of ${name}`)
    const request: SimulatedUser<State>['request'] = (route) => cluster.request(process, route)
    return {
      name,
      random,
      request,
      signal: this.leaving.signal,
      dispatch: (command, options) => this.dispatch(command, options) as never,
      read: (select, options) =>
        request((store) => store.read(select, options)).catch((error: unknown) => {
          throw isNamed(error, 'DispatchError') ? new ReadError({ _tag: 'Stopped' }) : error
        }),
      getState: () => browser?.getState(this.code) ?? cluster.anyReplica(random)?.store.getState() ?? cluster.truth.history.last.state,
      pick: (values) => oneOf(random, [...values]),
      sleep: (ms) => process.sleep(ms),
    }
  }

  private dispatch(command: Command, options: WaitOptions | undefined): Dispatched {
    const { name, process, cluster, browser } = this
    const { story } = cluster.run
    this.code.reducing.checked(command)
    story.tell(name, `dispatches ${commandText(command)}`)
    const withdrawal = new AbortController()
    const dispatched = new Dispatched(() => withdrawal.abort()).abortWith(options?.signal)
    const end = (event: DispatchEvent): void => {
      const detail = 'reason' in event ? ` (${stateText(event.reason ?? null)})` : 'message' in event ? ` (${event.message})` : ''
      if (event._tag !== 'Reduced') story.tell(name, `gets ${event._tag}${detail} for ${commandText(command)}`)
      this.ends.add(event._tag)
      this.pending.delete(dispatched)
      dispatched.end(event)
    }
    this.pending.set(dispatched, command)
    const ended =
      browser === null
        ? this.dispatchAtReplica(command, withdrawal.signal)
        : browser.code === this.code
          ? browser.dispatch(command, withdrawal.signal)
          : Promise.resolve<DispatchEvent>({ _tag: 'Stopped', message: 'A page of another version has replaced that of the visit.' })
    ended.then((event) => this.look().then(() => end(event))).catch(process.threw)
    return dispatched
  }

  /** A person waits some seconds for a page that is loading. */
  private async look(): Promise<void> {
    await this.process.sleep(1)
    await this.process.until(() => this.browser?.phase !== 'Loading', 5_000, 10)
  }

  private async dispatchAtReplica(command: Command, signal: AbortSignal): Promise<DispatchEvent> {
    const { version } = this.code
    try {
      return await this.cluster.request(this.process, (store) =>
        firstValueFrom(store.dispatch(command, { signal, user: this.name, version })),
      )
    } catch (error) {
      if (isNamed(error, 'DispatchError')) return (error as DispatchError).reason
      // The previous release may not know the command.
      if (isNamed(error, 'InvalidCommand')) return { _tag: 'Refused', message: (error as Error).message }
      throw error
    }
  }
}
