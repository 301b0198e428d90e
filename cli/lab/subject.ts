import type { ObservableInput, SchedulerLike } from 'rxjs'
import type { LabKvServer, MakeEnd, MakeRaft, PeerEnd, Persister, ShardConfig } from '../../streams/lab.js'
import type { Transcript } from './transcript.js'

/** The commands that the services of a lab replicate. */
export type Command = number | string

/** What a service and a clerk are given, so that their runs can be repeated. */
export interface ClockAndRandom {
  readonly scheduler: SchedulerLike
  /** Uniform in [0, 1). All random choices of a run come from it. */
  readonly random: () => number
}

/** A client of the key/value service. */
export interface JudgedClerk {
  get(key: string): ObservableInput<string>
  put(key: string, value: string): ObservableInput<unknown>
  append(key: string, value: string): ObservableInput<unknown>
}

/** A client of the shard controller. */
export interface JudgedCtrlerClerk {
  join(groups: ShardConfig['groups']): ObservableInput<unknown>
  leave(gids: ReadonlyArray<number>): ObservableInput<unknown>
  move(shard: number, gid: number): ObservableInput<unknown>
  query(num: number): ObservableInput<ShardConfig>
}

type ServerOptions = ClockAndRandom & { readonly make: MakeRaft<string> }

/** A key/value service as the lab describes it. */
export interface KvSubject {
  readonly startKvServer: (
    peers: ReadonlyArray<PeerEnd>,
    me: number,
    persister: Persister,
    maxRaftStateBytes: number | null,
    options: ServerOptions,
  ) => LabKvServer
  readonly makeClerk: (servers: ReadonlyArray<PeerEnd>, options: ClockAndRandom) => JudgedClerk
}

/** A shard controller, and the groups that serve the shards. */
export interface ShardSubject {
  readonly startShardCtrler: (peers: ReadonlyArray<PeerEnd>, me: number, persister: Persister, options: ServerOptions) => LabKvServer
  readonly makeShardCtrlerClerk: (ctrlers: ReadonlyArray<PeerEnd>, options: ClockAndRandom) => JudgedCtrlerClerk
  readonly startShardKv: (
    servers: ReadonlyArray<PeerEnd>,
    me: number,
    persister: Persister,
    maxRaftStateBytes: number | null,
    gid: number,
    ctrlers: ReadonlyArray<PeerEnd>,
    makeEnd: MakeEnd,
    options: ServerOptions,
  ) => LabKvServer
  readonly makeShardKvClerk: (ctrlers: ReadonlyArray<PeerEnd>, makeEnd: MakeEnd, options: ClockAndRandom) => JudgedClerk
}

/** The code that is judged. */
export interface Subject extends KvSubject, ShardSubject {
  readonly make: MakeRaft<Command>
}

/** What a run gives to a behaviour: the code that is judged, time, random numbers, and the transcript. */
export interface Setting extends Subject, ClockAndRandom {
  readonly transcript: Transcript
  /** True: the transcript has every request and reply. */
  readonly reportsCalls: boolean
}

/** The code that is judged did not behave as it must. */
export class LabFailure extends Error {
  override readonly name = 'LabFailure'
}
