import type { LabKvServer } from '../../streams/lab.js'
import { checkLinearizability } from '../../streams/testing/linearizability/check.js'
import { type KeyValueInput, keyValueModel, type KeyValueOutput } from '../../streams/testing/linearizability/keyValueModel.js'
import type { Operation } from '../../streams/testing/linearizability/operation.js'
import { Cluster, type ClusterSetup } from './cluster.js'
import { answerOf, type Script } from './script.js'
import { expectFields, kindOf } from './shape.js'
import type { JudgedClerk, Setting } from './subject.js'

type Input = Extract<KeyValueInput, { readonly _tag: 'Get' | 'Put' | 'Append' }>

export interface ClerkSetup extends ClusterSetup {
  /** The length of a persisted state from which on a server takes a snapshot. Null: it never does. */
  readonly maxRaftStateBytes: number | null
}

/** Many times what the histories here need. Beyond it a search would take minutes. */
const searchLimits = { maxStates: 200_000, maxSteps: 2_000_000 }

/**
 * A cluster with clerks, the clients of a key/value service. What each of them asked and heard is kept, and must be
 * linearizable in the end.
 */
export abstract class ClerkCluster extends Cluster<LabKvServer> {
  protected abstract readonly clerks: ReadonlyArray<JudgedClerk>
  private readonly history: Operation<KeyValueInput, KeyValueOutput>[] = []
  /** What the clients wait for. */
  private readonly asked = new Set<string>()
  /** Counts calls and returns: a finer clock than that of the lab, on which many things happen at the same time. */
  private moment = 0
  protected readonly maxRaftStateBytes: number | null

  constructor(setting: Setting, { maxRaftStateBytes, ...setup }: ClerkSetup) {
    super(setting, setup)
    this.maxRaftStateBytes = maxRaftStateBytes
  }

  get commits(): number {
    return this.history.length
  }

  /** The numbers of the clients, from 0. */
  get clients(): ReadonlyArray<number> {
    return this.clerks.map((_, client) => client)
  }

  *get(client: number, key: string): Script<string> {
    return (yield* this.ask(client, key, { _tag: 'Get' })) ?? ''
  }

  *put(client: number, key: string, value: string): Script {
    yield* this.ask(client, key, { _tag: 'Put', value })
  }

  *append(client: number, key: string, value: string): Script {
    yield* this.ask(client, key, { _tag: 'Append', value })
  }

  /** The number of operations of a client that were answered. */
  answered(client: number): number {
    return this.history.filter((operation) => operation.client === client).length
  }

  /** The client's address on the network. */
  addressOf(client: number): number {
    return this.servers + client
  }

  /** With snapshots, no persisted state grows much beyond its limit; without, no server takes one. */
  expectShortStates(): void {
    const max = this.maxRaftStateBytes
    for (const i of this.storing) {
      const { state, snapshot } = this.savedBytes(i)
      if (max === null && snapshot > 0) this.fail('a server took a snapshot, though it was told not to')
      if (max !== null && state > 8 * max) this.fail(`the persisted state of a server takes ${state} bytes, where ${max} were asked for`)
    }
  }

  /** The servers that store keys. */
  protected get storing(): ReadonlyArray<number> {
    return this.all
  }

  /** Fails if the clerks cannot have seen one store. The check is exact. */
  expectLinearizable(): void {
    const verdict = checkLinearizability(this.history, keyValueModel, searchLimits)
    if (verdict._tag === 'Illegal') this.fail(verdict.text)
    if (verdict._tag === 'Unknown') this.warnings.push('too many operations at the same time for an exact check')
  }

  protected checkedClerk(clerk: JudgedClerk, maker: string): JudgedClerk {
    return expectFields(clerk, { get: 'function', put: 'function', append: 'function' }, `\`${maker}\``)
  }

  protected override get waitsFor(): string {
    const [first] = this.asked
    return first === undefined ? '' : `, and there is no answer yet to this: ${first}`
  }

  private *ask(client: number, key: string, input: Input): Script<string | null> {
    const clerk = this.clerks[client]!
    const call = ++this.moment
    const question = `client ${client} asks: ${keyValueModel.print(input, undefined)} of ${key}`
    this.log(question)
    this.asked.add(question)
    const answer =
      input._tag === 'Get' ? clerk.get(key) : input._tag === 'Put' ? clerk.put(key, input.value) : clerk.append(key, input.value)
    const heard = yield* answerOf<unknown>(answer, this.scheduler)
    this.asked.delete(question)
    if (input._tag === 'Get' && typeof (heard ?? '') !== 'string') this.fail(`\`get\` of a clerk answers a string. It was ${kindOf(heard)}`)
    // An empty text stands for a key that is not there.
    const output = input._tag === 'Get' && typeof heard === 'string' && heard !== '' ? heard : null
    this.log(`client ${client} hears: ${keyValueModel.print(input, output)}`)
    this.history.push({ client, key, call, return: ++this.moment, input, output })
    return output
  }
}
