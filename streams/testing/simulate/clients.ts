import type { Committed } from '../checkers/record.js'
import type { Window } from '../checkers/window.js'
import { Client, type ClientGroup } from './client.js'
import type { SimulationContext } from './context.js'
import { Offers } from './offers.js'
import type { ClientsOptions, SimulatedMachine, SimulatedClients } from './software.js'
import type { BrokenProperty } from './violation.js'
import type { Workload } from './workload.js'

/** The clients of a simulation, and what they share. */
export class Clients implements ClientGroup, SimulatedClients {
  readonly offers: Offers
  areCalling = true
  loss = 0
  lostAnswers = 0
  answers = 0
  private readonly clients: ReadonlyArray<Client>
  private readonly random: () => number
  private lastId: number

  constructor(
    readonly workload: Workload<unknown, unknown>,
    { seeds, operationsPerSecond, random }: ClientsOptions,
    private readonly inUse: () => ReadonlyArray<SimulatedMachine>,
    context: SimulationContext,
  ) {
    this.offers = new Offers(workload.codec)
    this.random = random
    this.lastId = seeds.length
    const everyMs = Math.max(1, Math.round((seeds.length * 1_000) / operationsPerSecond))
    this.clients = operationsPerSecond === 0 ? [] : seeds.map((seed, i) => new Client(i + 1, seed, everyMs, context, this))
  }

  get servers(): ReadonlyArray<SimulatedMachine> {
    return this.inUse()
  }

  get count(): number {
    return this.clients.length
  }

  get areIdle(): boolean {
    return this.clients.every(({ isIdle }) => isIdle)
  }

  get owed(): number {
    return this.offers.open
  }

  scan(committed: Window<Committed>): BrokenProperty | null {
    return this.offers.scan(committed)
  }

  nextId(): number {
    return ++this.lastId
  }

  losesAnswer(): boolean {
    this.answers++
    const loses = this.loss > 0 && this.random() < this.loss
    if (loses) this.lostAnswers++
    return loses
  }
}
