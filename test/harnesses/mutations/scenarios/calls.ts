import { scenes } from '../../../base/calls/scenes.js'
import { findings, type Scenario } from './scenario.js'

/** Longer than a call with an idempotency key retries, and than the pause of the log. */
const endedMs = 40_000

/**
 * A program subscribes to one public call, with a function for errors. The seed picks the call and its ending. Only a
 * refusal may fail that subscriber, and only an unknown outcome is left for the log.
 */
export const calls: Scenario = {
  name: 'calls',
  checks: ['refusal as a value', 'error without a refusal', 'log of failures'],
  run: (seed) => {
    const [call, ending, kind, make] = scenes[seed % scenes.length]!
    const { say, violations } = findings()
    const errors: unknown[] = []
    const lines = warningsDuring(() => {
      const { begin, run } = make()
      begin().subscribe({ error: (error: unknown) => errors.push(error) })
      run(endedMs)
    }).filter((line) => line.includes(`has ended as ${ending}`))
    const what = `${call} ends as ${ending}`
    if (kind === 'refusal' && errors.length === 0) say('refusal as a value', `${what}, and does not fail`)
    if (kind !== 'refusal' && errors.length > 0) say('error without a refusal', `${what}, and fails`)
    if (lines.length !== (kind === 'doubt' ? 1 : 0)) say('log of failures', `${what}, and is logged ${lines.length} times`)
    return violations()
  },
}

const warningsDuring = (work: () => void): ReadonlyArray<string> => {
  const { warn } = console
  const lines: string[] = []
  console.warn = (line: unknown): void => void lines.push(String(line))
  try {
    work()
    return lines
  } finally {
    console.warn = warn
  }
}
