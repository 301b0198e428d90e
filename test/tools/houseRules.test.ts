import { describe, expect, it } from '@jest/globals'
import { execFileSync } from 'node:child_process'

const violations = [
  ['src/raft/step.ts', 'const drawn = Math.random()', 'src is pure'],
  ['src/raft/step.ts', 'const wait = async () => 1', 'src is pure'],
  ['src/products/service/order.ts', "'a'.localeCompare('b')", 'differs between machines'],
  ['src/raft/step.ts', "import { of } from 'rxjs'", 'may import only'],
  ['src/raft/step.ts', "import { produce } from 'immer'", 'drafts in two places'],
  ['streams/sinks/heartbeat.ts', 'const at = Date.now()', 'clock.ts only'],
  ['streams/sinks/heartbeat.ts', 'const at = Temporal.Now.instant()', 'clock.ts only'],
  ['src/raft/step.ts', 'const { Now } = Temporal', 'src is pure'],
  ['streams/sinks/heartbeat.ts', "import { asyncScheduler } from 'rxjs'", 'Take the scheduler'],
  ['streams/base/time/clock.ts', "import { hrtime } from 'node:process'", 'may import only'],
  ['streams/products/kv/gateway/gateway.ts', "import { request } from 'node:http'", 'may import only'],
  ['streams/loop/raft.ts', 'process.exit(1)', 'never ends the process'],
  ['streams/loop/raft.ts', 'console.log(1)', 'through `warn` only'],
  ['streams/loop/raft.ts', 'const is = x instanceof Observable', 'another copy of rxjs'],
  ['streams/loop/raft.ts', `const f = () => {\n${'work()\n'.repeat(69)}}`, 'too many lines'],
  ['cli/main.ts', 'const message = deserialize(bytes)', 'never become code'],
  ['web/playground/main.tsx', "import { readFileSync } from 'node:fs'", 'may import only'],
  ['test/a.test.ts', "import { pipe } from 'fp-ts/function'", 'bare name'],
  ['bench/run.ts', "export { entry } from './entry'", 'ending .js'],
  ['examples/chat/main.ts', "import { servePage } from '../servePage.js'", 'ending .ts'],
] as const

/** ESLint runs in a process of its own, because it loads modules in ways that jest does not offer. */
const lint = `
  import { Linter } from 'eslint'
  import { houseRules } from './tools/houseRules.js'
  const messages = JSON.parse(process.argv[1]).map(([path, text]) => new Linter().verify(text, houseRules, path).map(({ message }) => message))
  console.log(JSON.stringify(messages))`
const output = execFileSync(process.execPath, ['--input-type=module', '-e', lint, JSON.stringify(violations)], { encoding: 'utf8' })
const messages = JSON.parse(output) as string[][]

describe('the linter detects a violation of the rules of the house', () => {
  it.each(violations.map(([path, , says], i) => ({ path, says, i })))('$path: $says', ({ says, i }) => {
    expect(messages[i]).toEqual([expect.stringContaining(says)])
  })
})
