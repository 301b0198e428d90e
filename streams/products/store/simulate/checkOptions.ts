import { check, type Check, flag, fn, list, oneOf, optional, record, whole } from '../../../../src/options/checks.js'
import { checked } from '../../../../src/options/given.js'
import { InvalidOption } from '../../../../src/options/invalidOption.js'
import { checkNames, namesIn, without } from '../../../../src/options/names.js'
import { RootReducer } from '../../../../src/products/store/reduce/rootReducer.js'
import type { AnyApp } from './application.js'
import { faultNames, lackOf } from './faults/plan.js'
import { defaults, type SimulateStoreOptions, type ResolvedOptions } from './options.js'
import { checkSnapshotLimits } from '../../../server/optionNames.js'
import { storeAdvice, storeNames } from '../options.js'
import { type AnyServeStoreOptions, serveChecks } from '../serve/options.js'

const each =
  (checkOne: Check): Check =>
  (name, value) => {
    record(name, value)
    for (const [key, one] of Object.entries(value as object)) checkOne(`${name}.${key}`, one)
  }

const plannedFault: Check = (name, value) => {
  if (!Array.isArray(value) || value.length !== 4)
    throw new InvalidOption(name, 'must be [name, atMs, forMs, seed], as a failure prints it')
  oneOf(...faultNames)(name, value[0])
  list(whole(0))(name, value.slice(1))
}

const checks: Readonly<Record<keyof SimulateStoreOptions, Check>> = {
  replicas: whole(3, 7),
  durationMs: whole(),
  faults: optional(list(oneOf(...faultNames))),
  disasters: flag,
  visits: optional((name, value) => (typeof value === 'object' ? each(whole(0)) : whole(0))(name, value)),
  pauseMs: whole(),
  idleMs: whole(0),
  eventuallyMs: whole(),
  startsAt: whole(0),
  maxClockErrorMs: whole(),
  maxShrinkRuns: whole(0),
  plan: optional(list(plannedFault)),
}

/** Fills in the defaults. Throws `InvalidOption`. */
export const resolvedOptions = (options: SimulateStoreOptions): ResolvedOptions => checked(options, defaults, checks)

const functions = ['replica', 'setup', 'page', 'always', 'pagesAlways', 'eventually'] as const

/** An application has the options of its store, except those that the simulation sets. */
const releaseNames = () =>
  [...without(storeNames(), ['id', 'network', 'storage', 'scheduler', 'random', 'lost', 'group']), 'archive', 'replica', 'setup'] as const

const checkAppNames = (app: AnyApp): void => {
  const misplaced = Object.fromEntries(namesIn(checks).map((name) => [name, 'it belongs in the third argument of simulateStore']))
  checkNames(app, [...releaseNames(), ...functions, 'users', 'serve', 'previous'], { advice: { ...storeAdvice(), ...misplaced } })
  const { serve = {}, previous } = app
  const served = serve as typeof serve & Omit<AnyServeStoreOptions, 'port' | 'server'>
  checkNames(served, [...without(namesIn(serveChecks()), ['port', 'server']), 'tokenOf', 'offline'], { within: 'serve' })
  checkSnapshotLimits(app.snapshots)
  if (previous === undefined) return
  checkNames(previous, [...releaseNames(), 'changedReducers', 'page', 'users'], { within: 'previous', advice: storeAdvice() })
  checkSnapshotLimits(previous.snapshots)
}

const checkChangedReducers = (previous: NonNullable<AnyApp['previous']>): void => {
  const isType: Check = (name, type) => {
    if (typeof type !== 'string' || new RootReducer(previous.slices).reducerOf(type) === undefined)
      throw new InvalidOption(
        name,
        `has ${JSON.stringify(type)}, which is not a command of \`previous.slices\`: write a type such as 'counter/added'`,
      )
  }
  optional(list(isType))('previous.changedReducers', previous.changedReducers)
}

/** The store and `serveStore` check their own options. Throws `InvalidOption`. */
export const checkApp = (app: AnyApp, { faults = [], visits = {} }: SimulateStoreOptions): void => {
  record('the application', app)
  checkAppNames(app)
  for (const name of functions) optional(fn)(name, app[name])
  const { slices, users = {}, serve = {}, previous } = app
  check({ slices, users, serve, previous }, { slices: record, users: each(fn), serve: record, previous: optional(record) })
  optional(record)('archive', app.archive)
  optional(each(fn))('previous.users', previous?.users)
  if (previous !== undefined) checkChangedReducers(previous)
  const listed = (all: object): string => Object.keys(all).sort().join(', ')
  if (listed(previous?.users ?? users) !== listed(users))
    throw new InvalidOption('previous.users', `must have the names of \`users\`: ${listed(users)}`)
  if (previous?.page !== undefined && previous.users === undefined)
    throw new InvalidOption('previous.page', 'would never be called: old pages need `previous.users`')
  optional(fn)('serve.tokenOf', serve.tokenOf)
  optional(flag)('serve.offline', serve.offline)
  const ofPages = (['page', 'pagesAlways'] as const).find((name) => app[name] !== undefined)
  if (ofPages !== undefined && (app.serve === undefined || Object.keys(users).length === 0))
    throw new InvalidOption(ofPages, 'would check nothing: pages need `serve` and `users`')
  const unknown = Object.keys(visits).find((name) => !Object.hasOwn(users, name))
  if (unknown !== undefined) throw new InvalidOption(`visits.${unknown}`, 'must be one of `users`')
  const impossible = faults.find((name) => lackOf(name, app) !== null)
  if (impossible !== undefined) throw new InvalidOption('faults', `has ${impossible}, which needs \`${lackOf(impossible, app)}\``)
}
