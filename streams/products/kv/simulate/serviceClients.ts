import type { Key } from '../../../../src/products/service/key.js'
import type { KeyValue } from '../../../../src/products/kv/keyValue.js'
import type { KvAnswer, KvRefusal } from '../../../../src/products/kv/result.js'
import type { Outcome } from '../client/outcome.js'
import type { SimulationContext } from '../../../testing/simulate/context.js'
import type { Asked } from '../../../testing/simulate/observer.js'
import type { ClientsOptions, SimulatedMachine, SimulatedClients } from '../../../testing/simulate/software.js'
import type { BrokenProperty } from '../../../testing/simulate/violation.js'
import { Judge } from './judge.js'
import type { LeaseJudge } from './leaseJudge.js'
import type { ServiceNetwork } from './network.js'
import { keysIn, type ServiceOperation, textOf } from './operation.js'
import type { PairOutput } from './pairModel.js'
import { ServiceClient, type ServiceGroup } from './serviceClient.js'
import { ServiceWatcher } from './serviceWatcher.js'
import type { Truth } from './truth.js'
import { Worker, writtenByFormerHolder } from './worker.js'

const watchers = 3
const workers = 3

/** Our clients never cause these, whatever the network and the servers do. */
const mistakes: ReadonlySet<KvRefusal['_tag']> = new Set([
  'Malformed',
  'UnknownSession',
  'SerialAnswered',
  'TooManyUnanswered',
  'DifferentCommand',
  'OtherHistory',
])

/** The service, as its clients know it. */
export interface Service {
  readonly network: ServiceNetwork
  readonly truth: Truth
  readonly leases: LeaseJudge
  /** True if a write with an idempotency key may be tried again. */
  readonly remembersKeys: boolean
}

/** The clients of the service, and what they share. */
export class ServiceClients implements ServiceGroup, SimulatedClients {
  areCalling = true
  readonly network: ServiceNetwork
  readonly remembersKeys: boolean
  private readonly truth: Truth
  private readonly leases: LeaseJudge
  readonly known = new Map<Key, KeyValue | null>()
  private readonly clients: ReadonlyArray<ServiceClient>
  private readonly watchers: ReadonlyArray<ServiceWatcher>
  private readonly judge: Judge

  constructor(
    { seeds, operationsPerSecond, random }: ClientsOptions,
    private readonly machines: () => ReadonlyArray<SimulatedMachine>,
    private readonly context: SimulationContext,
    { network, truth, leases, remembersKeys }: Service,
  ) {
    this.network = network
    this.truth = truth
    this.leases = leases
    this.remembersKeys = remembersKeys
    this.judge = new Judge(truth)
    const everyMs = Math.max(1, Math.round((seeds.length * 1_000) / operationsPerSecond))
    this.clients = operationsPerSecond === 0 ? [] : seeds.map((seed, i) => new ServiceClient(i + 1, seed, everyMs, context, this))
    const heardOf = (): number => this.judge.heard.last
    const watcher = (): ServiceWatcher => new ServiceWatcher({ seed: Math.floor(random() * 2 ** 32), context, group: this, truth, heardOf })
    this.watchers = Array.from({ length: watchers }, watcher)
    for (let i = 1; i <= workers && operationsPerSecond > 0; i++)
      new Worker({ name: `w${i}`, seed: Math.floor(random() * 2 ** 32), context, group: this, truth, leases })
  }

  get servers(): ReadonlyArray<string> {
    return this.machines().map(({ id }) => id)
  }

  get count(): number {
    return this.clients.length
  }

  get areIdle(): boolean {
    return this.clients.every(({ isIdle }) => isIdle)
  }

  /** The number of watches that have not got everything yet, and of leases that have not ended. */
  get owed(): number {
    this.context.observer.catchUp()
    return this.watchers.filter(({ isBehind }) => isBehind).length + this.truth.leases
  }

  get loss(): number {
    return this.network.loss
  }

  set loss(probability: number) {
    this.network.loss = probability
  }

  get answers(): number {
    return this.network.messages
  }

  get lostAnswers(): number {
    return this.network.lostMessages
  }

  ended(asked: Asked & { readonly command: ServiceOperation }, outcome: Outcome): void {
    const { observer, scheduler } = this.context
    switch (outcome._tag) {
      case 'Done':
        observer.catchUp()
        if (asked.command.input._tag === 'Get') observer.reads++
        this.expect(this.judge.see(asked.command, outcome.answer, asked.call, scheduler.now()))
        for (const { key, output } of outputsOf(asked.command, outcome.answer))
          observer.gotAnswer({ ...asked, command: { ...asked.command, key } }, outcome.answer.revision, output)
        for (const [key, kv] of seenIn(asked.command, outcome.answer)) this.known.set(key, kv)
        return
      case 'Indeterminate':
        if (asked.command.input._tag !== 'Get') observer.givenUp(asked)
        return
      default:
        // Nothing was done. A value that was written in spite of that would be read.
        if (outcome._tag === 'Refused' && mistakes.has(outcome.refusal._tag))
          observer.fail('no client of the service is told that it made a mistake', `${asked.command.command._tag}: ${outcome.message}`)
    }
  }

  private expect(wrong: string | null): void {
    if (wrong !== null) this.context.observer.fail(this.judge.name, wrong)
    this.expectOnce()
  }

  private expectOnce(): void {
    const { twice } = this.truth
    const { early, name } = this.leases
    if (early !== null) this.context.observer.fail(name, early)
    if (twice !== null) this.context.observer.fail('a write takes effect once, however often it was tried (§8)', twice)
  }

  scan(): BrokenProperty | null {
    this.expectOnce()
    const behind = this.watchers.find(({ isBehind }) => isBehind)
    if (behind !== undefined) return { name: ServiceWatcher.violated, message: behind.receivedUpTo }
    const { leases } = this.truth
    if (leases > 0) return { name: 'every lease ends that no client renews', message: `in the end there are ${leases} leases` }
    const former = writtenByFormerHolder(this.truth)
    return former === null ? null : { name: Worker.violated, message: former }
  }
}

/** The keys that an answer shows alone, each as it was. */
const seenIn = ({ key, command }: ServiceOperation, answer: KvAnswer): ReadonlyArray<readonly [Key, KeyValue | null]> => {
  if ('kv' in answer) return [[key, answer.kv]]
  if (answer._tag !== 'TxnDone' || command._tag !== 'Txn' || answer.succeeded) return []
  return command.failure.flatMap((part, i) => {
    const reported = answer.answers[i]
    return part._tag === 'Get' && reported?._tag === 'Got' ? [[part.key, reported.kv] as const] : []
  })
}

/** The input of the linearizability checker. A range is a read of each of its keys. */
const outputsOf = (
  { key, input, command }: ServiceOperation,
  answer: KvAnswer,
): ReadonlyArray<{ readonly key: Key; readonly output: PairOutput }> => {
  if (answer._tag === 'Ranged' && command._tag === 'Range')
    return keysIn(command.range).map((of) => ({ key: of, output: textOf(answer.kvs.find((kv) => kv.key === of) ?? null) }))
  if (answer._tag === 'TxnDone') {
    const [first, second] = answer.answers.map((part) => ('kv' in part ? textOf(part.kv) : null))
    return [{ key, output: answer.succeeded ? true : [first!, second!] }]
  }
  if (answer._tag === 'Got') return [{ key, output: textOf(answer.kv) }]
  return [{ key, output: input._tag === 'CompareAndSet' ? answer._tag === 'Written' : null }]
}
