import { EMPTY, map, type ObservableInput, Observable, of, type SchedulerLike, type Subscriber, timeout } from 'rxjs'
import { check, fn, orNull, scheduler as isScheduler, whole } from '../../../../src/options/checks.js'
import { checked } from '../../../../src/options/given.js'
import { defaultClock } from '../../../server/options/options.js'
import { utf8 } from '../../../wire/codec.js'
import type { ApplyMsg } from '../applyMsg.js'
import { make as makeRaft } from '../make.js'
import type { Persister } from '../persister.js'
import type { PeerEnd } from '../requestResponse.js'
import type { LabRaft, MakeRaft } from '../rf.js'
import type { ServiceStateMachine } from './machine.js'
import { encodeReply, fromCaller, isFrom, jsonOf, refused, type Reply, withoutCaller } from './messages.js'

/** A server of a service of the lab: it answers clerks and the other servers. */
export interface LabKvServer {
  /** Handles a request of a clerk or of another server. */
  receive(request: Uint8Array): ObservableInput<Uint8Array>
  /** Stops the server and its Raft, as a crash would. */
  kill(): void
}

/** The options of `startKvServer`, `startShardCtrler` and `startShardKv`. */
export interface KvServerOptions {
  /** Default: the real clock. */
  readonly scheduler?: SchedulerLike
  /** Uniform in [0, 1). Default `Math.random`. */
  readonly random?: () => number
  /** The Raft below the service. Its commands are texts. Default: `make` of this package. */
  readonly make?: MakeRaft<string>
}

/** Fills in the defaults and checks the options. Throws `InvalidOption`. */
export const serverOptions = (options: KvServerOptions): Required<KvServerOptions> => {
  return checked(
    options,
    { scheduler: defaultClock, random: Math.random, make: makeRaft as MakeRaft<string> },
    { scheduler: isScheduler, random: fn, make: fn },
  )
}

/** The position of a server among the peers of its Raft, and what it keeps there. */
export interface RaftParts {
  readonly peers: ReadonlyArray<PeerEnd>
  readonly me: number
  readonly persister: Persister
  /** From this length of the persisted state on, a snapshot replaces the log. Null: never. */
  readonly maxRaftStateBytes: number | null
}

/** How long a command waits to be committed. Then the clerk asks another server: this one may have lost the others. */
const maxWaitMs = 1_000
/** The most commands that wait. One more is sent to another server. */
const maxWaiting = 1_024

const wrongLeader = refused('ErrWrongLeader')

interface Waiting<Value> {
  readonly text: string
  readonly caller: Subscriber<Reply<Value>>
}

/**
 * A replicated state machine: a `Machine` over a Raft. Reads and writes go through the log, so they are linearizable.
 */
export class Rsm<State, Command extends object, Value> implements LabKvServer {
  /** The state after all commands that this server has applied. */
  state: State
  private raft: LabRaft<string> | null = null
  private readonly read: (text: string) => Command | null
  /** The commands that wait for their entries, by index. */
  private readonly waiting = new Map<number, Waiting<Value>>()

  constructor(
    private readonly machine: ServiceStateMachine<State, Command, Value>,
    private readonly parts: RaftParts,
    private readonly options: Required<KvServerOptions>,
  ) {
    const { peers, me, persister, maxRaftStateBytes } = parts
    const { make, scheduler, random } = options
    check({ maxRaftStateBytes }, { maxRaftStateBytes: orNull(whole()) })
    const snapshot = persister.readSnapshot()
    this.state = snapshot.length === 0 ? machine.initial : machine.codec.decode(snapshot)
    this.read = jsonOf(machine.command)
    const ends = peers.map((peer): PeerEnd => ({ call: (request) => peer.call(fromCaller('raft', request)) }))
    const applyCh = { next: (msg: ApplyMsg<string>) => this.take(msg), error: () => this.end(), complete: () => this.end() }
    this.raft = make(ends, me, persister, applyCh, { scheduler, random })
  }

  /** The term in which this server leads; null if it follows. */
  get leadsIn(): number | null {
    const { term, isLeader } = this.raft?.getState() ?? { term: 0, isLeader: false }
    return isLeader ? term : null
  }

  receive(bytes: Uint8Array): ObservableInput<Uint8Array> {
    if (isFrom('raft', bytes)) return this.raft?.receive(withoutCaller(bytes)) ?? EMPTY
    const command = isFrom('clerk', bytes) ? this.read(utf8.decode(withoutCaller(bytes))) : null
    return command === null ? EMPTY : this.submit(command).pipe(map(encodeReply))
  }

  /** Puts a command into the log when it is subscribed to. Emits the answer once the command is applied. */
  submit(command: Command): Observable<Reply<Value>> {
    return new Observable<Reply<Value>>((caller) => {
      const index = this.start(command, caller)
      if (typeof index === 'number') return () => this.leave(index, caller)
      caller.next(index)
      return caller.complete()
    }).pipe(timeout({ first: maxWaitMs, scheduler: this.options.scheduler, with: () => of(wrongLeader) }))
  }

  kill(): void {
    this.raft?.kill()
    this.raft = null
    this.end()
  }

  /** The index at which the command will stand, or why there is none. */
  private start(command: Command, caller: Subscriber<Reply<Value>>): number | Reply<Value> {
    if (this.raft === null || this.leadsIn === null || this.waiting.size >= maxWaiting) return wrongLeader
    // The caller asks elsewhere, or again later, so a refusal needs no entry in the log.
    const [, reply] = this.machine.step(this.state, command)
    if (reply.err === 'ErrWrongGroup') return reply
    const text = JSON.stringify(command)
    const { index, isLeader } = this.raft.start(text)
    if (!isLeader) return wrongLeader
    // Another leader has committed something else at this index, or this server would not begin it anew.
    this.answer(index, wrongLeader)
    this.waiting.set(index, { text, caller })
    return index
  }

  private take(msg: ApplyMsg<string>): void {
    const { machine, parts } = this
    if (msg.snapshotValid) {
      this.state = machine.codec.decode(msg.snapshot)
      return
    }
    const { commandIndex: index, command: text } = msg
    const command = this.read(text)
    if (command === null) return
    const [state, reply] = machine.step(this.state, command)
    this.state = state
    this.answer(index, this.waiting.get(index)?.text === text ? reply : wrongLeader)
    if (parts.maxRaftStateBytes !== null && parts.persister.raftStateSize() >= parts.maxRaftStateBytes)
      this.raft?.snapshot(index, machine.codec.encode(state))
  }

  private answer(index: number, reply: Reply<Value>): void {
    const waits = this.waiting.get(index)
    if (waits === undefined) return
    this.waiting.delete(index)
    waits.caller.next(reply)
    waits.caller.complete()
  }

  private leave(index: number, caller: Subscriber<Reply<Value>>): void {
    if (this.waiting.get(index)?.caller === caller) this.waiting.delete(index)
  }

  private end(): void {
    for (const index of [...this.waiting.keys()]) this.answer(index, wrongLeader)
  }
}
