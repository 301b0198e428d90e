import { InvalidOption } from '../../../src/options/invalidOption.js'
import { warn } from '../../base/warn.js'
import { scanMachine } from '../../scan/scanMachine.js'
import type { ScanServer } from '../../server/scanRaft.js'
import { isScanMachine } from '../../stateMachine/scanDefinition.js'
import { json } from '../../wire/codec.js'
import { createWiredRaft } from '../../server/createRaft.js'
import type { MarbleCluster } from './options.js'
import type { ServerParts } from './player.js'

/** Without a `scanMachine`, its `value$`, `readValue` and `outcomes` throw. */
export type UserServer = ScanServer<unknown, unknown, unknown, unknown, never>

const maxWarnings = 16
const warnings = new WeakMap<MarbleCluster, Set<string>>()

/** A search starts a thousand servers, so warnings that differ only in their numbers are logged once for a test. */
const warnOnce = (options: MarbleCluster, message: string): void => {
  const logged = warnings.get(options) ?? new Set()
  const kind = message.replace(/\d+/g, '')
  if (logged.has(kind) || logged.size >= maxWarnings) return
  warnings.set(options, logged.add(kind))
  warn(message)
}

const needsScan = (): never => {
  throw new InvalidOption('stateMachine', 'must be a scanMachine for value$, readValue and the read `?`')
}

const needsOutcomes = (): never => {
  throw new InvalidOption('stateMachine', 'must be a scanMachine for outcomes()')
}

/** A server with the state machine and the codec of a test. */
export const createUserServer = (options: MarbleCluster, parts: ServerParts, everyEntries: number | null): UserServer => {
  const made = options.snapshotMachine?.()
  const lastCommand = options.codec === undefined ? scanMachine<unknown, unknown>((_, command) => command, 0) : undefined
  const stateMachine = made?.stateMachine ?? options.stateMachine ?? lastCommand
  const common = { ...parts, codec: options.codec ?? json() }
  const wiring = { keepsIndexes: true, countsTerms: true, compactsAtOnce: true, warn: (message: string) => warnOnce(options, message) }
  if (isScanMachine(stateMachine))
    return createWiredRaft({ ...common, stateMachine, ...(everyEntries !== null && { snapshots: { everyEntries } }) }, wiring) as UserServer
  if (everyEntries !== null && made === undefined)
    throw new Error('snapshot every: this row needs a scanMachine, or the option snapshotMachine')
  const snapshots = everyEntries !== null && made && { snapshots: { everyEntries, take: made.take } }
  const server = createWiredRaft({ ...common, ...(stateMachine && { stateMachine }), ...snapshots }, wiring)
  return Object.defineProperties(server, {
    value$: { get: needsScan },
    readValue: { value: needsScan },
    outcomes: { value: needsOutcomes },
  }) as UserServer
}
