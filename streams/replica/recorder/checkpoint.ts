import { logFrom } from '../../../src/raft/state/chunkedLog.js'
import { Counters } from '../../../src/raft/state/counters.js'
import type { Entry } from '../../../src/raft/state/entry.js'
import type { Log, LogBase } from '../../../src/raft/state/log.js'
import { Progress } from '../../../src/raft/state/progress.js'
import { Candidate, Follower, Leader, PreCandidate } from '../../../src/raft/state/role.js'
import type { Server } from '../../../src/raft/state/server.js'
import { Sending, Snapshots } from '../../../src/raft/state/snapshots.js'
import { WriteProgress } from '../../../src/raft/state/writeProgress.js'
import { masked, unknownBytes } from './masked.js'
import { decodeAscii } from './stepLayout.js'

/*
 * The whole state of a server as JSON, so that its later steps can be repeated from there. It has the kind, term and
 * length of each entry, and no command.
 */

/** The values of a state that are instances. Each is written as its fields and the name of its class. */
const classes = { Candidate, Counters, Follower, Leader, PreCandidate, Progress, Sending, Snapshots, WriteProgress }
type ClassName = keyof typeof classes

const nameOf = new Map<unknown, ClassName>(Object.entries(classes).map(([name, { prototype }]) => [prototype, name as ClassName]))

/** Equal entries that follow each other: their term, kind and size, and how many they are. */
type Run = readonly [term: number, kind: Entry['kind'], size: number, count: number]
/** An entry that the rules read. */
type Configured = readonly [term: number, configuration: string]

interface LogLine {
  readonly base: LogBase
  readonly runs: ReadonlyArray<Run | Configured>
}

const bytesOf = (text: string): Uint8Array => Uint8Array.from(text, (c) => c.charCodeAt(0))

const runsOf = (log: Log): LogLine['runs'] => {
  const runs: (Run | Configured)[] = []
  let run: [number, Entry['kind'], number, number] | null = null
  for (const { term, kind, size, command } of log) {
    if (kind === 'configuration') {
      runs.push([term, masked(decodeAscii(command))])
      run = null
    } else if (run !== null && run[0] === term && run[1] === kind && run[2] === size) run[3]++
    else runs.push((run = [term, kind, size, 1]))
  }
  return runs
}

const logOf = ({ base, runs }: LogLine): Log =>
  logFrom(
    base,
    runs.flatMap((run): ReadonlyArray<Entry> => {
      if (run.length === 2) {
        const command = bytesOf(run[1])
        return [{ term: run[0], kind: 'configuration', size: command.length, command } as Entry]
      }
      const [term, kind, size, count] = run
      const entry = { term, kind, size, command: unknownBytes(size) } as Entry
      return Array.from({ length: count }, () => entry)
    }),
  )

/** The state as a text. `stateIn` reads it. */
export const checkpointOf = ({ log, ...state }: Server): string => {
  // A log may have a run for each entry, so `named` is not asked about them.
  const line = `{"base":${masked(JSON.stringify(log.base))},"runs":${JSON.stringify(runsOf(log))}}`
  return `${masked(JSON.stringify(state, named)).slice(0, -1)},"log":${line}}`
}

const named = (_: string, value: unknown): unknown => {
  if (value === Number.NEGATIVE_INFINITY) return { $: '-Infinity' }
  const name = typeof value === 'object' && value !== null ? nameOf.get(Object.getPrototypeOf(value)) : undefined
  return name === undefined ? value : { $: name, ...(value as object) }
}

/** The state that `checkpointOf` wrote. Throws if the text is no checkpoint. */
export const stateIn = (checkpoint: string): Server => {
  const { log, ...state } = JSON.parse(checkpoint, revived) as Omit<Server, 'log'> & { readonly log: LogLine }
  return { ...state, log: logOf(log) }
}

const revived = (_: string, value: unknown): unknown => {
  if (typeof value !== 'object' || value === null || !('$' in value)) return value
  const { $: name, ...fields } = value
  if (name === '-Infinity') return Number.NEGATIVE_INFINITY
  if (typeof name !== 'string' || !Object.hasOwn(classes, name)) throw new TypeError(`A state has no ${String(name)}.`)
  const { prototype } = classes[name as ClassName]
  const instance: unknown = Object.create(prototype, Object.getOwnPropertyDescriptors(fields))
  return instance instanceof Progress ? sharing(instance) : instance
}

/** The rules compare `answered` with the requests in flight by identity. */
const sharing = (progress: Progress): Progress => {
  const answered = progress.inflight.find(({ seq }) => seq === progress.answered.seq)
  return answered === undefined ? progress : progress.with({ answered })
}
