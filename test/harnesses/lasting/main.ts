/**
 * `npm run harness -- lasting [PATTERN…] [--seed 1]` runs the scenes whose names match all patterns, which are regular
 * expressions. `--scene NAME` runs one scene, `--quick` those of the gate, and `--release` those of the release check.
 * The latter depend on what has changed since the last release, or since the commit of `--since`. `--part 2/7` runs
 * the second of every seven scenes. `--verbose` prints their stories, and `--list` only their names.
 */
import { execFileSync } from 'node:child_process'
import { parseArgs } from 'node:util'
import { cut } from '../../../streams/testing/runtime/story.js'
import { commitOf, lastRelease } from '../../releases/commits.js'
import { changedSince } from '../mutations/changedSince.js'
import { quickScenes } from './quick.js'
import { releaseScenes } from './release.js'
import type { Rule } from './rules.js'
import { runScene } from './runScene.js'
import { type Scene, sceneNamed, scenes } from './scenes.js'

const { values, positionals: patterns } = parseArgs({
  allowPositionals: true,
  options: {
    scene: { type: 'string' },
    quick: { type: 'boolean', default: false },
    release: { type: 'boolean', default: false },
    since: { type: 'string', default: lastRelease },
    part: { type: 'string', default: '1/1' },
    seed: { type: 'string', default: '1' },
    verbose: { type: 'boolean', default: false },
    list: { type: 'boolean', default: false },
  },
})

const seed = Number(values.seed)
if (!Number.isInteger(seed)) throw new Error('--seed needs a whole number.')
const [part = 0, parts = 0] = values.part.split('/').map(Number)
const offered = (): ReadonlyArray<Scene> => {
  if (values.scene !== undefined) return [sceneNamed(values.scene)]
  if (!values.release) return values.quick ? quickScenes : scenes
  const commit = execFileSync('git', ['rev-parse', 'HEAD'], { encoding: 'utf8' })
  return releaseScenes(changedSince('.', commitOf(values.since)), commit)
}
const names = offered()
  .map(({ name }) => name)
  .filter((name) => patterns.every((pattern) => new RegExp(pattern).test(name)))
  .filter((_, i) => i % parts === part - 1)
if (names.length === 0) throw new Error('No scene matches: see --list.')

const onStory = (lines: ReadonlyArray<string>): void => {
  if (values.verbose) console.log(`${lines.join('\n')}\n`)
}

const runAll = async (): Promise<void> => {
  const scenesByRule = new Map<Rule, number>()
  let failures = 0
  for (const name of names) {
    onStory([name])
    const violations = await runScene(name, { seed, onStory })
    for (const { rule, why } of violations) console.log(`${name} [${rule}] ${values.verbose ? why : cut(why, 240)}`)
    for (const rule of new Set(violations.map((one) => one.rule))) scenesByRule.set(rule, (scenesByRule.get(rule) ?? 0) + 1)
    failures += Number(violations.length > 0)
  }
  console.log(`${failures} of ${names.length} scenes have failed with seed ${seed}, in ${Math.round(process.uptime())} seconds.`)
  for (const [rule, count] of scenesByRule) console.log(`${String(count).padStart(6)} ${rule}`)
  process.exitCode = Number(failures > 0)
}

if (values.list) console.log(names.join('\n'))
else await runAll()
