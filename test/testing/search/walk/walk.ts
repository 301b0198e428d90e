import type { InvariantViolation } from '../../../../src/raft/error.js'
import { nodeId } from '../../../../src/raft/ids.js'
import { checkedStep } from '../../../../src/raft/invariants.js'
import { defaultSettings, type Settings } from '../../../../src/raft/settings.js'
import { noMembers, votersOnly } from '../../../../src/raft/state/configuration.js'
import { seeded } from '../../../../streams/testing/random.js'
import type { Counterexample } from '../../../../streams/testing/search.js'
import { oneOf, seedsFrom } from '../../../../streams/testing/simulate/random.js'
import { isViolation } from '../../../../streams/testing/search/successors.js'
import { checkLiveness, hasFavourite, majoritiesOf } from './liveness.js'
import { playRound, playWaits } from './round.js'
import { Walker } from './walker.js'

/** What the seed of a walk decides. */
interface WalkPlan {
  readonly voters: number
  readonly learners: number
  readonly settings: Pick<Settings, 'preVote' | 'checkQuorum' | 'leaderNoop' | 'maxEntriesPerMessage'>
  /** The seed of each round, so that a round does much the same when others are left out. */
  readonly rounds: ReadonlyArray<number>
  /** True: after each round, a server starts again without its commit hint. */
  readonly losesHints: boolean
  /** True: the servers have `tolerateSlowness`, and each round ends with graces and slow votes. */
  readonly waits: boolean
}

export interface WalkResult {
  /** The number of times that a majority went on alone. */
  readonly majorities: number
  /** The number of timeouts and pre-votes that the servers of those majorities have let pass, because they waited. */
  readonly waited: number
  readonly counterexample: Counterexample | null
}

/**
 * A random walk over the model of the search, with learners and changes of members. After each round, majorities of the
 * servers go on without faults, and must commit a command. The same seed gives the same walk.
 */
export const walk = (seed: number, step = checkedStep): WalkResult => {
  const plan = planOf(seed)
  const { violation, ...counts } = follow(plan, step)
  return { ...counts, counterexample: violation === null ? null : counterexampleOf(shrunk(plan, violation, step), step) }
}

const planOf = (seed: number): WalkPlan => {
  const subSeed = seedsFrom(seed)
  const random = seeded(subSeed())
  return {
    voters: oneOf(random, [2, 3, 3, 3, 4]),
    learners: oneOf(random, [1, 2]),
    settings: {
      preVote: random() < 0.5,
      checkQuorum: random() < 0.75,
      leaderNoop: random() < 0.5,
      maxEntriesPerMessage: oneOf(random, [1, defaultSettings.maxEntriesPerMessage]),
    },
    rounds: Array.from({ length: oneOf(random, [6, 6, 6, 30]) }, subSeed),
    losesHints: random() < 0.2,
    waits: random() < 0.25,
  }
}

/** The share of the majorities with a favourite that go on. All other majorities do. */
const sampled = 0.03
/** The same if servers may wait, which can hold up a favourite too. */
const sampledWithWaits = 0.2

type Tell = (command: string) => void

interface Followed extends Pick<WalkResult, 'majorities' | 'waited'> {
  readonly violation: InvariantViolation | null
}

const follow = (plan: WalkPlan, step: typeof checkedStep, tell?: Tell): Followed => {
  let majorities = 0
  let waited = 0
  try {
    const walker = bootstrapped(plan, step, tell)
    for (const seed of plan.rounds) {
      const random = seeded(seed)
      tell?.('state\n')
      playRound(walker, random)
      if (plan.losesHints) walker.loseHint(oneOf(random, walker.ids))
      if (plan.waits) playWaits(walker, random)
      for (const running of majoritiesOf(walker)) {
        if (hasFavourite(running.map((id) => walker.server(id))) && random() > (plan.waits ? sampledWithWaits : sampled)) continue
        waited += checkLiveness(walker, running, random)
        majorities++
      }
    }
    return { majorities, waited, violation: null }
  } catch (error) {
    if (!isViolation(error)) throw error
    return { majorities, waited, violation: error }
  }
}

/** A cluster after its first election, whose leader has added the learners. */
const bootstrapped = ({ voters, learners, waits, ...plan }: WalkPlan, step: typeof checkedStep, tell?: Tell): Walker => {
  const settings = waits ? { ...plan.settings, tolerateSlowness: true } : plan.settings
  const walker = new Walker(step, tell)
  const ids = Array.from({ length: voters + learners }, (_, i) => nodeId(`n${i + 1}`))
  const [founders, newcomers, leader] = [ids.slice(0, voters), ids.slice(voters), ids[0]!]
  tell?.(['cluster', voters, ...Object.entries(settings).map((setting) => setting.join('='))].join(' '))
  for (const id of newcomers) tell?.(`join ${id}`)
  for (const id of ids) walker.start(id, { ...defaultSettings, ...settings }, founders.includes(id) ? votersOnly(founders) : noMembers)
  for (const move of [() => walker.timeout(leader), () => walker.propose(leader), () => walker.change(leader, ['add', ...newcomers])]) {
    move()
    walker.exchange({ among: ids })
  }
  return walker
}

/** Leaves out each round that the violation does not need. */
const shrunk = (plan: WalkPlan, { invariant }: InvariantViolation, step: typeof checkedStep): WalkPlan =>
  plan.rounds.reduceRight((shortest, _, round) => {
    const shorter = { ...shortest, rounds: shortest.rounds.filter((_, i) => i !== round) }
    return follow(shorter, step).violation?.invariant === invariant ? shorter : shortest
  }, plan)

/** The transcript has a block of commands for each round, and leaves their results to `transcript`. */
const counterexampleOf = (plan: WalkPlan, step: typeof checkedStep): Counterexample => {
  const commands: string[] = []
  const violation = follow(plan, step, (command) => commands.push(command)).violation!
  return { violation, transcript: [...commands, 'state\n', violation.message].join('\n') }
}
