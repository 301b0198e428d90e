import type { Rule } from './rules.js'

interface Exception {
  readonly scenes: RegExp
  readonly rules: ReadonlyArray<Rule>
  readonly reason: string
}

/** The cases in which a cluster may break a rule. docs/guarantees.md must list each of them. */
const exceptions: ReadonlyArray<Exception> = []

export const isExcepted = (scene: string, rule: Rule): boolean =>
  exceptions.some(({ scenes, rules }) => scenes.test(scene) && rules.includes(rule))
