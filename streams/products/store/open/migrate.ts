import { firstValueFrom } from 'rxjs'
import { inTimeSlices } from '../../../stateMachine/inTimeSlices.js'
import { byTime } from '../../../stateMachine/timeSlices.js'
import { inMemory } from '../../../storage/disk/largeBytes.js'
import type { App, AppState } from '../app.js'
import { buildOwnIndexes, makeVersionSpec } from '../../../../src/products/store/versions/migration.js'
import { limitOfMigration, problemOfMigration } from '../../../../src/products/store/versions/trial.js'
import { tryTwice } from '../versions/trials.js'
import { type StoreOptions, resolvedStore } from '../options.js'
import { RootReducer } from '../../../../src/products/store/reduce/rootReducer.js'
import { replicaOf } from '../log/snapshots.js'
import { BackupError, contentsIn } from '../../../replica/backup/format.js'
import { bytesOf } from '../../../replica/backup/restore.js'
import { newestLogFormat } from '../../../../src/values/formats.js'
import { known } from '../../../../src/options/given.js'
import { appNames } from '../appNames.js'

/**
 * Tries the migrations of an application on a backup of its store: a path, bytes or a stream. It writes nothing, and
 * resolves with the migrated state. Rejects with a `BackupError` where an activation would fail, or with
 * `InvalidOption`.
 *
 * @example
 * const state = await tryMigration('monday.backup', { slices: { counter }, version: 2, migrations: { 2: (former) => former } })
 * console.log(state.counter)
 */
export const tryMigration = async <A extends App & { readonly maxStateBytes?: number }>(
  backup: string | Uint8Array | AsyncIterable<Uint8Array>,
  app: A,
): Promise<AppState<A>> => {
  const given = known(app as App & { readonly maxStateBytes?: number }, [...appNames, 'maxStateBytes'])
  const { slices, version, migrations, maxStateBytes, scheduler } = resolvedStore(given as StoreOptions<App['slices']>)
  const code = { rootReducer: new RootReducer(slices), version, migrations }
  const { base, snapshot } = contentsIn(inMemory(await bytesOf(backup)))
  const data = snapshot.subarray(0, snapshot.length)
  const read = await firstValueFrom(replicaOf({ index: base.index, data }, code, scheduler)).catch(failing('The backup cannot be read.'))
  if (read.version === version) throw new BackupError(`The backup has version ${version} already: raise \`version\`, or take an older one.`)
  const before = { ...read, logFormat: newestLogFormat, maxStateBytes: maxStateBytes ?? read.maxStateBytes }
  const trial = { code, before, target: makeVersionSpec(code.rootReducer, version), maxBytes: limitOfMigration(before) }
  const state = await firstValueFrom(tryTwice(trial, scheduler)).catch(
    failing(`The migration from version ${read.version} to ${version} failed.`),
  )
  const indexing = buildOwnIndexes(code.rootReducer, state, before.state)
  return (await firstValueFrom(inTimeSlices(scheduler, () => byTime(scheduler, indexing)))) as AppState<A>
}

const failing =
  (what: string) =>
  (error: Error): never => {
    throw new BackupError(`${what} ${problemOfMigration(error)}`, { cause: error.cause ?? error })
  }
