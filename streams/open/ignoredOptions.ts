import { defaultTuning, type RaftOptions, type Tuning } from '../raft/server/options.js'
import type { SnapshotOptions } from '../raft/sinks/snapshotPolicy.js'
import { othersIn } from './options.js'

/** The compiler keeps both lists complete. */
const ofServer: Record<Exclude<keyof RaftOptions, keyof Tuning> | 'maxHandedOver' | 'leaderWaitMs', true> = {
  id: true,
  network: true,
  storage: true,
  group: true,
  answer: true,
  stateMachine: true,
  snapshots: true,
  lost: true,
  codec: true,
  scheduler: true,
  random: true,
  step: true,
  maxHandedOver: true,
  leaderWaitMs: true,
}
const ofSnapshots: Record<keyof SnapshotOptions, true> = {
  take: true,
  check: true,
  everyEntries: true,
  everyBytes: true,
  sink: true,
  readStored: true,
  isReplayLong: true,
  isAnnotated: true,
}

const unknownIn = (options: object, known: object): ReadonlyArray<string> =>
  Object.entries(options).flatMap(([name, value]) => (value === undefined || Object.hasOwn(known, name) ? [] : [name]))

const unknownInSnapshots = (snapshots: object | undefined, known: object): ReadonlyArray<string> =>
  unknownIn({ ...snapshots }, known).map((name) => `snapshots.${name}`)

/** Warns of the options inside `snapshots` that `openStore` does not read. */
export const warnOfIgnoredSnapshotOptions = (snapshots: object | undefined, warn: (message: string) => void): void => {
  const ignored = unknownInSnapshots(snapshots, { everyEntries: true, everyBytes: true })
  if (ignored.length > 0) warn(`openStore ignores ${ignored.join(', ')}. Its snapshots have the options everyEntries and everyBytes.`)
}

/**
 * Warns of the options that `openRaft` does not read. They are no error, because a program may spread a larger object
 * into the options.
 */
export const warnOfIgnoredOptions = (options: object & Pick<RaftOptions, 'snapshots'>, warn: (message: string) => void): void => {
  const ignored = [
    ...unknownIn(othersIn(options), { ...defaultTuning, ...ofServer }),
    ...unknownInSnapshots(options.snapshots, ofSnapshots),
  ]
  const advice = ignored.includes('archive') ? ' Only openStore saves an archive: save this server with backup().' : ''
  if (ignored.length > 0) warn(`openRaft ignores these options, so leave them out: ${ignored.join(', ')}.${advice}`)
}
