import { InvalidOption } from '../../../../src/options/invalidOption.js'
import type { State } from '../../../../src/values/state.js'
import type { AnyApp } from './application.js'
import { checkApp } from './checkOptions.js'
import { checkArchive } from './checks/archive.js'
import { culpritText } from './checks/difference.js'
import { type Breach, breach } from './checks/rule.js'
import { Cluster } from './cluster/cluster.js'
import { Nemesis } from './faults/nemesis.js'
import { planOf } from './faults/plan.js'
import type { PlannedStoreFault, ResolvedOptions } from './options.js'
import type { SimulatedStore } from './result.js'
import { endOf } from '../../../testing/runtime/process.js'
import { Time } from '../../../testing/runtime/time.js'
import { inVirtualTime } from '../../../testing/runtime/virtual.js'
import { messageOf, Story } from '../../../testing/runtime/story.js'
import { watchJobs } from './throws.js'
import { pagesCatchUp } from './users/browser.js'
import { User } from './users/user.js'
import type { Web } from './users/web.js'
import type { StoreFailure, StoreRun } from './story.js'

export interface SimulationOutcome {
  readonly result: SimulatedStore<State>
  readonly failure: StoreFailure | null
  readonly hash: string
  /** The faults and the visits that have begun. */
  readonly plan: ReadonlyArray<PlannedStoreFault>
  readonly visits: Readonly<Record<string, number>>
}

/** Open pages keep a cluster busy. They close so long after the last visit, and open again at the end. */
const pagesStayMs = 30_000

/** One run of a seed. */
export const runOnce = async (
  seed: number,
  makeApp: () => AnyApp,
  options: ResolvedOptions,
  inspect?: StoreRun['inspect'],
  lineBudget?: number,
): Promise<SimulationOutcome> => {
  const makeWeb = await loadWeb()
  const time = new Time()
  const story = new Story(time, lineBudget)
  const run: StoreRun = { seed, time, story, startsAt: options.startsAt, inspect }
  let nemesis: Nemesis | undefined
  await inVirtualTime(run, (operator) => {
    const app = makeApp()
    checkApp(app, options)
    const cluster = new Cluster(app, run, operator)
    cluster.opened$.subscribe(watchJobs)
    const web = app.serve === undefined ? null : makeWeb(cluster)
    const users = Object.keys(app.users ?? {}).map((name) => new User(name, cluster, web))
    nemesis = new Nemesis({ cluster, users, browsers: users.flatMap(({ browser }) => browser ?? []), options })
    return play(nemesis)
  })
  if (nemesis === undefined) throw story.failure!.cause
  const { cluster, users } = nemesis.scene
  const { history, reducedCount } = cluster.checks
  return {
    result: { state: history.last.state, simulatedMs: time.now, commands: reducedCount, faults: nemesis.counts, story: story.lines },
    failure: story.failure,
    hash: story.hash.hex,
    plan: nemesis.begun,
    visits: Object.fromEntries(users.map(({ name, visits }) => [name, visits])),
  }
}

/** Only pages need the optional package `ws`. */
const loadWeb = async (): Promise<(cluster: Cluster) => Web> => {
  try {
    const { Web } = await import('./users/web.js')
    return (cluster) => new Web(cluster)
  } catch (error) {
    return () => {
      throw new InvalidOption('serve', `needs the package ws: run \`npm install ws\` (${messageOf(error)})`)
    }
  }
}

/** The course of a run. The time stops at the first failure, so no later wait ends. */
const play = async (nemesis: Nemesis): Promise<void> => {
  const { cluster, users, browsers, options } = nemesis.scene
  const { app, operator, checks, run } = cluster
  const { story } = run
  const { eventuallyMs } = options

  for (let i = 0; i < options.replicas; i++) cluster.add().start()
  await cluster.allEqual()
  let isSetUp = false
  cluster.request(operator, (store) => endOf((app.previous ?? app).setup?.(store))).then(() => (isSetUp = true), operator.threw)
  if (!(await operator.until(() => isSetUp, eventuallyMs))) story.fail('progress', '`setup` does not end.')
  checks.reducedCount = 0

  for (const user of users) user.begin(options)
  await nemesis.follow(options.plan ?? planOf(run.seed, app, options))
  story.tell('operator', 'sees no more faults')
  for (const user of users) user.leave()
  await cluster.allReady()

  const busy = (): ReadonlyArray<string> => users.flatMap((user) => user.whyBusy() ?? [])
  if (!(await operator.until(() => busy().length === 0, eventuallyMs, 1_000))) story.fail('progress', busy().join(' '))
  await pagesCatchUp(cluster, browsers)
  const closing = operator.after(pagesStayMs, () => browsers.forEach((browser) => browser.close()))
  await operator.sleep(options.idleMs)
  const unmet = (state = checks.history.last.state): Breach | null => breach(() => app.eventually?.(state))
  if (!(await operator.until(() => unmet() === null, eventuallyMs, 1_000))) {
    const { why = '', cause } = unmet() ?? {}
    const place = culpritText(checks.history.last.state, (state) => unmet(state) === null)
    story.fail('eventually', `After ${eventuallyMs} ms, the rule still ${why}\n${place}`, cause)
  }
  if (closing.closed) for (const browser of browsers) browser.reload()
  closing.unsubscribe()
  await cluster.allEqual()
  await pagesCatchUp(cluster, browsers)
  const hadWrongClock = nemesis.begun.some(([name]) => name === 'wrongClock' || name === 'wrongLeaderClock')
  if (app.archive !== undefined) await checkArchive(cluster, hadWrongClock ? options.maxClockErrorMs : 0)

  if (checks.reducedCount === 0)
    story.fail('checked nothing', 'No command was reduced after `setup`. Give `users` or jobs whose commands are not all declined.')
  const ends = new Set(users.flatMap((user) => [...user.ends]))
  if (ends.has('Refused') && !ends.has('Reduced') && !ends.has('Declined'))
    story.fail('checked nothing', 'The servers refuse what the users dispatch. Give a user a command that `mayDispatch` allows.')
  if (Object.keys(nemesis.counts).length === 0 && (options.plan ?? options.faults)?.length !== 0)
    story.fail('checked nothing', 'No fault had an effect. Raise `durationMs`, or choose other `faults`.')
}
