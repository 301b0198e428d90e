import { EMPTY, skip, take } from 'rxjs'
import { oneOf, whole } from '../../../../testing/simulate/random.js'
import type { AnySlices, SimulatedRelease } from '../application.js'
import type { Cluster } from '../cluster/cluster.js'
import type { AppMachine } from '../cluster/machine.js'
import { running } from '../../../../testing/runtime/process.js'
import type { Browser } from '../users/browser.js'
import type { Scene, StoreFault } from './fault.js'
import { ask, close, downMs, oneByOne, tell } from './handling.js'

/* An operator who deploys the application over its previous release, as docs/versions.md allows. */

type Release = SimulatedRelease<AnySlices>

const lookMs = { min: 500, max: 4_000 }

export const deploy: StoreFault['act'] = async (scene, random) => {
  const { cluster, browsers } = scene
  const { app, checks, operator } = cluster
  const isActive = (): boolean => checks.hasAppVersion(checks.history.last)
  // A restore may have brought the former version back.
  if (cluster.servers.every(({ release }) => release === app) && isActive()) return false
  if (!isActive() && cluster.servers.every(({ release }) => release !== app) && random() < 0.5) await falseStart(cluster, random)
  const offline = takeOffline(scene, random)
  await install(cluster, app, `version ${app.version ?? 1}`, random)
  const editing = random() < 0.5 ? editMigration(cluster, random) : null
  await activate(cluster, isActive, random)
  await editing?.()
  for (const browser of offline) {
    if (random() < 0.5) reload(cluster, browser) // The new page finds the commands of the old one.
    cluster.run.story.tell('fault', `is over: ${browser.name} is offline`)
    browser.link.outage = null
  }
  await operator.sleep(whole(random, lookMs))
  for (const browser of browsers) if (browser.code.isPrevious) reload(cluster, browser)
  return true
}

const install = (cluster: Cluster, release: Release, name: string, random: () => number, count?: number): Promise<unknown> => {
  const replace = async (machine: AppMachine): Promise<void> => {
    if (machine.release === release) return
    tell(cluster, `deploys ${name} at ${machine.id}`)
    machine.release = release
    await close(cluster, machine, whole(random, downMs))
  }
  return oneByOne(cluster, random, replace, count)
}

/**
 * The new code runs for a while, at some replicas or at all, and is not activated. Most often the former code returns.
 */
const falseStart = async (cluster: Cluster, random: () => number): Promise<void> => {
  const { app, checks, operator, run } = cluster
  const { version = 1, previous } = app
  const throwing = (): never => {
    throw new Error('The simulation has planted this mistake.')
  }
  const [flaw, options] = oneOf(random, [
    ['a manual activation', { activation: 'manual' }],
    [
      'a migration that differs between replicas',
      { activation: 'automatic', migrations: withPlanted(app, () => running.getStore()?.name) },
    ],
    ['a migration that throws', { activation: 'automatic', migrations: { ...app.migrations, [version]: throwing } }],
  ] as const)
  const goesBack = random() < 0.7
  await install(cluster, { ...app, ...options }, `version ${version} with ${flaw}`, random, oneOf(random, [1, Infinity, Infinity]))
  await operator.sleep(whole(random, lookMs))
  if (checks.hasAppVersion(checks.history.last)) run.story.fail('progress', `Version ${version} is active in spite of ${flaw}.`)
  if (goesBack) await install(cluster, previous!, 'the previous release', random)
}

/** The migrations of an application, of which the last one also writes a slice of the simulation. */
const withPlanted = ({ version = 1, migrations }: Release, value: () => unknown): NonNullable<Release['migrations']> => ({
  ...migrations,
  [version]: (state) => ({ ...(migrations?.[version]?.(state) ?? state), planted: value() }),
})

/**
 * A replica is killed as the version comes into force, and starts with an edited migration. It has no snapshot yet, so
 * it must stop. The returned function puts the right code back.
 */
const editMigration = (cluster: Cluster, random: () => number): (() => Promise<unknown>) => {
  const { app, operator } = cluster
  const machine = oneOf(random, cluster.servers)
  const activated$ = machine.running?.store.version$.pipe(skip(1), take(1)) ?? EMPTY
  const watching = activated$.subscribe(() => {
    tell(cluster, `edits the migration, and kills ${machine.id}`)
    machine.release = cluster.edited = { ...app, migrations: withPlanted(app, () => 'edited') }
    machine.crash('kept', downMs.min)
  })
  return async () => {
    await operator.sleep(whole(random, lookMs))
    watching.unsubscribe()
    return install(cluster, app, 'the right migration', random)
  }
}

/** Waits for the activation, and asks for a manual one. A migration that fails with the right code fails the run. */
const activate = async (cluster: Cluster, isActive: () => boolean, random: () => number): Promise<void> => {
  const lacking = (): ReadonlyArray<string> => {
    if (isActive()) return []
    const machine = oneOf(random, cluster.servers)
    const activation = machine.running?.store.activation()
    if (activation?._tag === 'Ready' && cluster.app.activation === 'manual') {
      tell(cluster, `activates version ${activation.version} at ${machine.id}`)
      void ask(machine, (store) => store.activate())
    }
    return [activation?.message ?? 'The new version does not come in force.']
  }
  await cluster.waitFor(lacking)
}

/** Some old pages sleep through the deployment. */
const takeOffline = ({ browsers, cluster }: Scene, random: () => number): ReadonlyArray<Browser> => {
  const chosen = browsers.filter(({ code, link }) => code.isPrevious && link.outage === null && random() < 0.5)
  for (const { name, link } of chosen) {
    cluster.run.story.tell('fault', `${name} is offline`)
    link.cut((link.outage = 'reset'))
  }
  return chosen
}

const reload = ({ run }: Cluster, browser: Browser): void => {
  run.story.tell(browser.name, 'loads the new page')
  browser.reload()
}
