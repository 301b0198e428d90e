import type { RaftOptions } from '../../server/options/options.js'
import { seeded } from '../random.js'
import { checkOptions } from './checkOptions.js'
import { oneOf, seedsFrom } from './random.js'
import { memoryDisk } from './faultyDisk.js'
import { replacingFaults } from './faults/index.js'
import { searchHistory } from './history.js'
import { Nemesis } from './nemesis.js'
import type { Simulated, SimulatedLinearizability, SimulateOptions } from './options.js'
import { type PlannedRound, planRound, swarm, type Weights } from './plan.js'
import { fullScan, recover, settleDown } from './recovery.js'
import { SimulatedCluster } from './simulatedCluster.js'
import type { Software } from './software.js'
import { staysSteady } from './steady.js'

const sizes = [3, 5, 7]
const isReplacing = (name: string): boolean => (replacingFaults as ReadonlyArray<string>).includes(name)

/** A run: rounds of faults and recovery, then the checks of the whole run. See `simulate`. */
export class Simulation {
  private readonly cluster: SimulatedCluster
  private readonly software: Software
  private readonly nemesis: Nemesis
  /** The relative frequency of each fault. */
  private readonly weights: Weights
  private readonly roundSeed: () => number
  private readonly rounds: PlannedRound[] = []
  private recoveries = 0
  private lastRoundAt = 0
  private linearizable: SimulatedLinearizability = { checked: 0, unknown: 0 }

  constructor(
    private readonly seed: number,
    private readonly options: Omit<SimulateOptions, 'workload'> & Pick<RaftOptions, 'step'>,
    makeSoftware: () => Software,
  ) {
    checkOptions(seed, options)
    const {
      operationsPerSecond = 10,
      clients = 5,
      checks = true,
      tuning = {},
      history = false,
      linearizable = true,
      tell = null,
      inspect = null,
    } = options
    const subSeed = seedsFrom(seed)
    const random = seeded(subSeed())
    const servers = options.servers ?? oneOf(random, sizes)
    const weights = options.faults ?? swarm(random)
    const { groups = 1 } = options
    this.weights = groups === 1 ? weights : Object.fromEntries(Object.entries(weights).filter(([name]) => !isReplacing(name)))
    const software = makeSoftware()
    this.software = software
    const keepsHistory = history || (checks && linearizable && software.judged.linearizable !== undefined)
    const { disk: makeDisk = memoryDisk } = options
    const { step } = options
    const common = { servers, groups, clients, operationsPerSecond, checks, tuning, software, makeDisk, keepsHistory, tell, inspect }
    this.cluster = new SimulatedCluster({ ...common, step, seed: subSeed() })
    this.nemesis = new Nemesis(this.cluster, options.faults !== undefined)
    this.roundSeed = seedsFrom(subSeed())
  }

  run(): Simulated {
    const { observer, servers } = this.cluster
    observer.attempt(() => {
      for (const server of servers) server.start()
      this.runRounds()
      settleDown(this.cluster)
      if (observer.violation === null) this.checkWholeRun()
    })
    this.checkEffects()
    if (observer.violation !== null) observer.narrator.logLastSteps()
    return this.result()
  }

  private runRounds(): void {
    const { cluster, rounds } = this
    const { plan, forMs = 60_000 } = this.options
    do {
      const next = plan === undefined ? planRound(this.roundSeed(), this.weights, Math.max(1, forMs - cluster.now)) : plan[rounds.length]
      if (next === undefined) return
      this.runRound(next)
    } while (cluster.observer.violation === null && (plan !== undefined || cluster.now < forMs))
  }

  private runRound(round: PlannedRound): void {
    const { cluster, nemesis } = this
    const { observer } = cluster
    this.rounds.push(round)
    this.lastRoundAt = cluster.now
    nemesis.plan(round.faults)
    cluster.runUntil(cluster.now + round.chaosMs)
    nemesis.giveTime()
    if (observer.violation !== null) return
    observer.note('everything is healed')
    nemesis.heal()
    recover(cluster)
    if (observer.violation !== null) return
    this.recoveries++
    // The random numbers depend only on the round, so a round of a smaller plan ends in the same way.
    const first = round.faults[0]
    if (first !== undefined) staysSteady(cluster, seeded(first.seed))
  }

  /** Checks that look at all entries, all proposals and all operations. They run once. */
  private checkWholeRun(): void {
    const { cluster } = this
    const { observer, clients } = cluster
    const { checks = true, linearizable = true } = this.options
    if (!checks) return
    fullScan(cluster)
    const wrong = clients.scan(observer.checks.record.committed)
    if (wrong !== null) observer.fail(wrong.name, wrong.message)
    const model = linearizable ? this.software.judged.linearizable : undefined
    if (observer.violation !== null || model === undefined) return
    const { violation, checked, unknown } = searchHistory(observer.history, model)
    this.linearizable = { checked, unknown }
    observer.violation = violation
  }

  /** A fault without any effect tests nothing. A given plan may be too short for all its faults. */
  private checkEffects(): void {
    const { nemesis } = this
    const without = nemesis.withoutEffect()
    if (this.options.plan !== undefined || without === undefined) return
    const { asked } = nemesis.counts[without]!
    this.cluster.observer.fail(
      'a fault that was asked for has an effect',
      `${without} was asked for ${asked} times and never had an effect`,
    )
  }

  private result(): Simulated {
    const { seed, cluster, nemesis, rounds, lastRoundAt, recoveries, linearizable } = this
    const { hash, steps, elections, operations, reads, snapshotsTaken, snapshotsInstalled, violation, history, checks } = cluster.observer
    return {
      seed,
      hash: hash.hex,
      servers: cluster.firstSize,
      simulatedMs: cluster.now,
      steps,
      elections,
      commits: checks.record.committed.last,
      operations,
      reads,
      recoveries,
      snapshots: { taken: snapshotsTaken, installed: snapshotsInstalled },
      faults: nemesis.counts,
      violation,
      plan: rounds,
      lastRoundAt,
      linearizable,
      history: this.options.history === true ? history : [],
    }
  }
}
