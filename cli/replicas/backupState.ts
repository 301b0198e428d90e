import { either } from 'fp-ts'
import { isOfScan } from '../../src/dataKind.js'
import { type NeededCode, storedStateOf } from '../../src/scan/storedState.js'
import { atOnce } from '../../src/timeSlices.js'
import { CannotApply } from '../../src/products/store/format/cannotApply.js'
import { type Notation, scanNotation } from '../../streams/replica/admin/notations.js'
import { storeNotation } from '../../streams/products/store/admin/storeNotation.js'
import type { StateAt } from '../../streams/replica/admin/showState.js'
import { type Backup, BackupError, summaryOf } from '../../streams/replica/backup/format.js'
import { parseSnapshot } from '../../streams/products/store/log/snapshots.js'

export interface BackupState extends StateAt {
  readonly notation: Notation
  /** True if a codec of the user's has written the state. */
  readonly isEncoded: boolean
}

/** The state in the backup of a store or a scan. It needs no code of the application. Throws `BackupError`. */
export const stateIn = (backup: Backup): BackupState => {
  const commands = backup.entries.flatMap((entry) => (entry.kind === 'command' ? [entry.command] : []))
  return isOfScan(backup.snapshot) || commands.some(isOfScan) ? scanStateIn(backup, commands) : storeStateIn(backup)
}

const restoreIt = 'Restore the backup away from production, start your program on it, and ask that replica with `rxraft state`.'

const needs: Readonly<Record<NeededCode, string>> = {
  Seed: 'No command of this scan has succeeded, so its state is still the seed in your program.',
  Reducer: `This scan has commands without outcomes, as rxraft 0.5 wrote them, so only your reducer can compute its state. ${restoreIt}`,
  Codec: `The codec of this scan does not write JSON, so only your program can read its state. ${restoreIt}`,
}

const scanStateIn = (backup: Backup, commands: ReadonlyArray<Uint8Array>): BackupState => {
  const stored = storedStateOf(backup.base.index === 0 ? null : backup.snapshot, commands)
  if (either.isLeft(stored)) throw new BackupError(needs[stored.left])
  return { ...stored.right, appliedIndex: summaryOf(backup).index, version: 0, notation: scanNotation }
}

const unknownState =
  'It has no state that this command can read. It is from `openRaft` with a state machine of your own, from a scan without any command, or from a later release.'

/** The backup of a store has no commands. */
const storeStateIn = ({ base, snapshot: data }: Backup): BackupState => {
  try {
    const [{ appliedIndex, version }, state] = atOnce(parseSnapshot({ index: base.index, data }, { version: Infinity }))
    return { appliedIndex, version, state, notation: storeNotation, isEncoded: false }
  } catch (cause) {
    if (!(cause instanceof CannotApply)) throw cause
    throw new BackupError(unknownState, { cause })
  }
}
