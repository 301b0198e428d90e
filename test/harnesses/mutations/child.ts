import { scenarios } from './scenarios/index.js'

/*
 * Runs in a process of its own, on a source into which a mistake was put back: the scenarios in turns, seed by
 * seed. It prints the first find of each check as a line of JSON. So finds are known even if the mistake makes the
 * process run forever.
 *
 *   node child.mjs seconds until scenario=seeds …
 *
 * Each scenario gets at most so many seconds and seeds. With `first` for `until`, the first find ends the process.
 * With `check=NAME`, only that check counts, and its first find does.
 */

/**
 * After the first find, the other checks get this multiple of its time, and at least so long, to find the mistake too.
 */
const grace = { factor: 3, atLeastMs: 1_000 }

const [seconds = '20', until = 'all', ...asked] = process.argv.slice(2)
const only = /^check=(.*)/.exec(until)?.[1]
const seedsOf = new Map(asked.map((each) => each.split('=') as [string, string]))
const tell = (what: object): void => void process.stdout.write(`${JSON.stringify(what)}\n`)

/** Scenarios take turns of this length, so one that cannot show the mistake does not hold up one that can. */
const turnMs = 5_000

let finds = 0
const isDone = (): boolean => until !== 'all' && finds > 0

/** Runs the seeds of a scenario, and yields after each turn. Only its own turns count as its time. */
async function* search(scenario: (typeof scenarios)[number]): AsyncGenerator<void, void> {
  const checks = scenario.checks.filter((check) => check === (only ?? check))
  const missing = new Set(checks)
  let untilMs = Number(seconds) * 1_000
  let turnEndMs = turnMs
  let spentMs = 0
  let seeds = 0
  while (seeds < Number(seedsOf.get(scenario.name)) && missing.size > 0 && !isDone() && spentMs < untilMs) {
    if (spentMs >= turnEndMs) {
      turnEndMs = spentMs + turnMs
      yield
    }
    const startMs = performance.now()
    const violations = await scenario.run(seeds++)
    spentMs += performance.now() - startMs
    for (const { check, why } of violations) {
      if (!missing.delete(check)) continue
      if (missing.size === checks.length - 1) untilMs = Math.min(untilMs, Math.max(grace.atLeastMs, spentMs * grace.factor))
      finds++
      tell({ check, seeds, ms: Math.round(spentMs), why })
    }
  }
  tell({ scenario: scenario.name, seeds, ms: Math.round(spentMs) })
}

const waiting = scenarios.filter(({ name }) => seedsOf.has(name)).map(search)
while (waiting.length > 0 && !isDone()) {
  const current = waiting.shift()!
  if ((await current.next()).done !== true) waiting.push(current)
}

// A mistake may have left a socket or a timer open.
process.stdout.write('', () => process.exit())
