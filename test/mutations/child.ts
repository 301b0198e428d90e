import { scenarios } from './scenarios/index.js'

/*
 * Runs in a process of its own, on a source into which a mistake was put back: one scenario after the other, seed by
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

for (const scenario of scenarios.filter(({ name }) => seedsOf.has(name))) {
  const startMs = performance.now()
  const checks = scenario.checks.filter((check) => check === (only ?? check))
  const missing = new Set(checks)
  const isDone = (): boolean => until !== 'all' && missing.size < checks.length
  let untilMs = Number(seconds) * 1_000
  let seeds = 0
  while (seeds < Number(seedsOf.get(scenario.name)) && missing.size > 0 && !isDone() && performance.now() - startMs < untilMs) {
    const violations = await scenario.run(seeds++)
    for (const { check, why } of violations) {
      if (!missing.delete(check)) continue
      const ms = Math.round(performance.now() - startMs)
      if (missing.size === checks.length - 1) untilMs = Math.min(untilMs, Math.max(grace.atLeastMs, ms * grace.factor))
      tell({ check, seeds, ms, why })
    }
  }
  tell({ scenario: scenario.name, seeds, ms: Math.round(performance.now() - startMs) })
  if (isDone()) break
}
