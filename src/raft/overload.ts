import type { Condition } from './conditions.js'
import type { NodeId } from './ids.js'

/*
 * Commands wait in a queue that is bounded by a count, and served oldest first. If more arrive than the cluster can
 * apply, each one is applied just after its caller has given up. All replicas work, and no caller succeeds. A shorter
 * queue refuses the excess at once, so this file notices that state, and computes the length.
 */

export const sampleEveryMs = 1_000

/** What has become of the commands of one replica since the last sample. */
export interface Sample {
  /** The commands that the cluster has answered, also if their callers had left. */
  readonly served: number
  /** The commands whose callers have given up, and the sum of the times that those callers had waited. */
  readonly abandoned: number
  readonly waitedMs: number
  /** The commands that wait now. */
  readonly pending: number
  /** True if a busy event loop or slow writes make each command slow, however short the queue is. */
  readonly isSlowed: boolean
  /** True if the replica knows no leader, so its callers wait for that and not for the queue. */
  readonly isLeaderless: boolean
}

export interface Overload {
  /** The last samples, oldest first. */
  readonly samples: ReadonlyArray<Sample>
  /** Null unless the replica is overloaded. `advised` is null if a shorter queue may serve no more callers in time. */
  readonly finding: { readonly giveUpMs: number; readonly advised: number | null } | null
}

export const noOverload: Overload = { samples: [], finding: null }

const windowSamples = 10
/** In this many samples of the window, callers must have given up. With fewer, an overload neither begins nor lasts. */
const losing = { begins: 8, lasts: 3 }
/** A store answers a whole batch at once, which may take longer than the window. So the samples of a loss are kept. */
const maxSamples = 60

/** A caller with a shorter timeout may give up a command that has met no queue, for example in a distant cluster. */
const minGiveUpMs = 500

const isLosing = ({ abandoned, served }: Sample): boolean => 10 * abandoned > served

export const stepOverload = (before: Overload, sample: Sample): Overload => {
  // The samples of a slowed replica would advise too low a limit, so they are dropped when it recovers.
  if (before.samples.at(-1)?.isSlowed === true && !sample.isSlowed) return noOverload
  if (sample.isLeaderless && before.finding === null) return noOverload
  const samples = [...before.samples, sample].slice(-maxSamples)
  const window = samples.slice(-windowSamples)
  const losingSamples = window.filter(isLosing).length
  if (losingSamples >= losing.begins) return { samples, finding: before.finding ?? findingIn(samples) }
  return { samples: window, finding: losingSamples >= losing.lasts ? before.finding : null }
}

/** Null if the queue is not the cause: it is short already, or one half of the samples has no answer. */
const findingIn = (samples: ReadonlyArray<Sample>): Overload['finding'] => {
  const sum = (field: 'served' | 'abandoned' | 'waitedMs', some = samples): number =>
    some.reduce((total, sample) => total + sample[field], 0)
  const half = samples.length >> 1
  const giveUpMs = Math.round(sum('waitedMs') / sum('abandoned'))
  // This many commands are served in half of the time that a caller waits.
  const advised = Math.max(1, Math.floor((sum('served') * giveUpMs) / (2 * samples.length * sampleEveryMs)))
  const lossBegins = samples.findIndex(isLosing)
  const isServing = sum('served', samples.slice(lossBegins + 1, half)) > 0 && sum('served', samples.slice(half)) > 0
  if (!isServing || samples.slice(half).some(({ pending }) => pending <= advised)) return null
  return { giveUpMs, advised: giveUpMs < minGiveUpMs || samples.some(({ isSlowed }) => isSlowed) ? null : advised }
}

export const overloadCondition = (
  id: NodeId,
  limit: 'maxPending' | 'maxProposals',
  { giveUpMs, advised }: NonNullable<Overload['finding']>,
): Condition => {
  const remedy =
    advised === null
      ? `Each command may take that long even without a queue, so a lower \`${limit}\` may not help. Let callers wait longer, or mend any other condition of ${id}.`
      : `Set \`${limit}: ${advised}\`, so that ${id} refuses the excess at once and serves the rest in time. To serve more, make the reducers faster.`
  return { _tag: 'Overload', message: `Commands wait at ${id} until their callers give up, after about ${giveUpMs} ms. ${remedy}` }
}
