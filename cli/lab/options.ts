import { availableParallelism } from 'node:os'
import { either } from 'fp-ts'
import { flagOf, wholeOption } from '../client/values.js'
import type { CommandCall } from '../command.js'
import { type CliOutcome, usage } from '../outcome.js'
import type { Behaviour } from './behaviour.js'
import { kvBehaviours } from './kv/behaviours.js'
import { raftBehaviours } from './raft/behaviours.js'
import { shardBehaviours } from './shards/behaviours.js'

/** The options of `rxraft lab`. */
export interface LabSettings {
  readonly behaviours: ReadonlyArray<Behaviour>
  /** The file with the `make` that is judged, as it was written; null: the one of this package. */
  readonly make: string | null
  /** Judge the key/value service in a file, or that of this package over `make`. Null: judge a Raft. */
  readonly kv: { readonly file: string | null } | null
  /** The same for the sharded service. */
  readonly shards: { readonly file: string | null } | null
  readonly seed: number
  /** Null: one run of each behaviour, each reported in one line. */
  readonly seeds: number | null
  readonly isReal: boolean
  /** Print the whole transcript of each run. */
  readonly transcript: boolean
  /** A run counts as hung after this time without a heartbeat. */
  readonly deadlineMs: number
  readonly jobs: number
}

const textOption = ({ options }: CommandCall, name: string): string | null => {
  const given = options[name]
  return typeof given === 'string' ? given : null
}

/** The behaviours with these names, or of these parts of the lab: `BasicAgree,3C`. */
const named = (known: ReadonlyArray<Behaviour>, names: string | null): either.Either<CliOutcome, ReadonlyArray<Behaviour>> => {
  if (names === null) return either.right(known)
  const asked = names.split(',').map((name) => name.trim().toLowerCase())
  const means = (name: string, { name: full, part }: Behaviour): boolean => name === full.toLowerCase() || name === part.toLowerCase()
  const unknown = asked.find((name) => !known.some((behaviour) => means(name, behaviour)))
  return unknown === undefined
    ? either.right(known.filter((behaviour) => asked.some((name) => means(name, behaviour))))
    : either.left(usage('Usage', `--test has ${JSON.stringify(unknown)}, which is none of ${known.map(({ name }) => name).join(', ')}`))
}

const maxSeed = 999_999_999_999_999

export const labSettings = (call: CommandCall): either.Either<CliOutcome, LabSettings> => {
  const { options } = call
  const isReal = options['real'] === true
  const [kv, shards] = (['kv', 'shards'] as const).map((name) => (options[name] === undefined ? null : { file: textOption(call, name) }))
  if (kv && shards) return either.left(usage('Usage', `${flagOf('kv')} and ${flagOf('shards')} are two labs: judge one after the other`))
  const known = shards ? shardBehaviours : kv ? kvBehaviours : raftBehaviours
  const behaviours = named(known, textOption(call, 'test'))
  const seed = wholeOption(call, 'seed', 1, { min: 0, max: maxSeed })
  const seeds = wholeOption(call, 'seeds', null, { min: 1, max: maxSeed })
  const deadline = wholeOption(call, 'deadline', 10, { min: 1, max: 120 })
  // On the real clock nearly all time is spent waiting, so all runs go on at the same time.
  const jobs = wholeOption(call, 'jobs', isReal ? known.length : availableParallelism(), { min: 1, max: 64 })
  for (const option of [behaviours, seed, seeds, deadline, jobs]) if (either.isLeft(option)) return option
  if (options['transcript'] === true && options['seeds'] !== undefined)
    return either.left(usage('Usage', `${flagOf('transcript')} tells one run of each behaviour: leave out --seeds`))
  const valueOf = <A>(option: either.Either<CliOutcome, A>): A => (option as either.Right<A>).right
  return either.right({
    behaviours: valueOf(behaviours),
    make: textOption(call, 'make'),
    kv: kv ?? null,
    shards: shards ?? null,
    seed: valueOf(seed),
    seeds: valueOf(seeds),
    isReal,
    transcript: options['transcript'] === true,
    deadlineMs: valueOf(deadline) * 1_000,
    jobs: valueOf(jobs),
  })
}

/** The command that repeats the runs of some behaviours with a seed. */
export const commandFor = ({ make, kv, shards, isReal }: LabSettings, names: ReadonlyArray<string>, seed: number): string =>
  [
    'rxraft lab',
    ...(make === null ? [] : [`--make ${make}`]),
    ...(kv === null ? [] : ['--kv', ...(kv.file === null ? [] : [kv.file])]),
    ...(shards === null ? [] : ['--shards', ...(shards.file === null ? [] : [shards.file])]),
    ...(isReal ? ['--real'] : []),
    `--test ${names.join(',')}`,
    `--seed ${seed}`,
  ].join(' ')
