import { describe, expect, it } from '@jest/globals'
import { BehaviorSubject, NEVER, throwError, timer } from 'rxjs'
import { z } from 'zod'
import { missingReducerProblem } from '../../../../src/products/store/format/problems.js'
import { poisonProblem } from '../../../../src/products/store/log/attempts.js'
import { Meters } from '../../../../streams/products/store/monitor/meters.js'
import { countCommands, reducerKind } from '../../../../streams/products/store/monitor/reducers.js'
import { describeThrown } from '../../../../streams/products/store/monitor/thrown.js'
import { present } from '../../../../streams/base/rx/present.js'
import { Culprits } from '../../../../streams/replica/recorder/culprits.js'
import { query } from '../../../../streams/store.js'
import { internalsOfStore } from '../../../../streams/products/store/internals.js'
import { errorReporter } from '../../../../streams/products/store/serve/access.js'
import { brokenLine, monitoredCluster } from './monitored.js'

const commands = (type: string, outcome: string): string => `commands_total{type="shop/${type}",outcome="${outcome}"}`

describe('the monitor of reducers', () => {
  it('counts each outcome from 0 on, once in the cluster', () => {
    const { shop, followers, run, sum, text, lines } = monitoredCluster()
    expect(text()).toContain(`${commands('broken', 'threw')} 0`)
    for (const command of [shop.ordered('a'), shop.ordered('a'), shop.filled(), shop.spoiled()])
      followers()[0]!.dispatch<unknown, unknown>(command)
    run(500)
    const series = [
      commands('ordered', 'applied'),
      commands('ordered', 'declined'),
      commands('filled', 'failed'),
      commands('spoiled', 'threw'),
    ]
    expect(series.map(sum)).toEqual([1, 1, 1, 1])
    expect(lines).toEqual([expect.stringMatching(/^The reducer shop\/spoiled has /)])
  })

  it('counts a command once whenever its leader is cut off, even if two leaders have reduced it', () => {
    const runs = [0, 1, 2, 3, 4, 5, 6].map((afterMs) => {
      const { shop, leader, followers, network, run, sum } = monitoredCluster()
      followers()[0]!.dispatch(shop.shipped('a'))
      run(500)
      followers()[0]!.dispatch(shop.ordered('a'))
      run(afterMs)
      network.isolate(leader().id)
      run(3_000)
      network.heal()
      run(3_000)
      expect(sum(commands('ordered', 'applied'))).toBe(1)
      return sum('reducer_seconds_count{type="shop/ordered"}')
    })
    expect(new Set(runs)).toEqual(new Set([1, 2]))
  })

  it('logs each new error, up to a bound', () => {
    const lines: string[] = []
    const meter = new Meters(reducerKind, { now: () => 0, warn: (line) => lines.push(line), culprits: null }).of('shop/ordered')
    const throwAt = (line: number) => meter.log('threw', () => `has thrown at ${line}.`)
    for (const line of [1, 2, 1, 3, 2]) throwAt(line)
    expect(lines).toEqual([1, 2, 3].map((line) => `The reducer shop/ordered has thrown at ${line}.`))
    for (let line = 0; line < 1_000; line++) throwAt(line)
    expect(lines).toHaveLength(33)
  })

  it('logs the place of a throw once a minute, and counts the repeats', () => {
    const { shop, leader, run, lines } = monitoredCluster()
    for (const times of [37, 1]) {
      for (let i = 0; i < times; i++) leader().dispatch(shop.broken('secret'))
      run(61_000)
    }
    expect(lines).toEqual([expect.stringMatching(`^${brokenLine}`), expect.stringMatching(/Repeats since the last such line: 36\.$/)])
    expect(lines.join()).not.toContain('secret')
  })

  it('names a poison command, and makes no label of a type that its code lacks', () => {
    const { leader, lines } = monitoredCluster()
    const { raft } = leader()
    const meters = new Meters(reducerKind, { now: () => 0, warn: (line) => lines.push(line), culprits: null })
    const entry = { index: 9, term: present(raft.state$)!.currentTerm }
    const changes = [
      { ...entry, command: { type: 'shop/slow' }, problem: poisonProblem },
      { ...entry, command: { type: 'shop/new' }, problem: missingReducerProblem('n1', 'shop/new') },
    ]
    countCommands(meters, raft, { ...internalsOfStore(leader()), replica$: new BehaviorSubject({ appliedIndex: 9, changes }) as never })
    const counted = meters.families()[0]!.samples.filter(({ value }) => value > 0)
    expect(counted.map(({ labels }) => labels)).toEqual(['shop/slow', '(unknown)'].map((type) => ({ type, outcome: 'failed' })))
    expect(lines).toEqual([expect.stringContaining('The reducer shop/slow was skipped')])
  })

  it('describes any thrown value without its contents', () => {
    const { proxy, revoke } = Proxy.revocable({}, {})
    revoke()
    for (const thrown of [null, 'secret', { message: 'secret' }, { stack: '', constructor: { name: 'secret' } }, proxy])
      expect(describeThrown(thrown)).toBe('a value without a readable stack')
    const stack = 'Error: a\n    at /secret:1:1\n    at parse (/app/node_modules/zod/a.js:1:2)\n    at order (/app/shop.js:3:4)'
    expect(describeThrown(Object.assign(new Error('a\n    at /secret:1:1'), { stack }))).toBe('Error at /app/shop.js:3:4')
  })

  it('quotes neither the key of a called function, nor the message of a cause, nor a field of the error', () => {
    const stack = 'Error: a\n    at Object.check [as secret] (/app/shop.js:3:4)\nCaused by: b\n    at /secret:1:1'
    const error = Object.assign(new Error('a'), { stack, constructor: { name: 'secret' } })
    expect(describeThrown(error)).toBe('Error at /app/shop.js:3:4')
  })

  it.each([
    ['Object.secret (Smith) (file:///app/shop.js:3:4)', 'file:///app/shop.js:3:4'],
    ['a (/secret) (/app/shop.js:3:4)', '/app/shop.js:3:4'],
    ['secret (C:\\Program Files (x86)\\shop.js:3:4)', 'C:\\Program Files (x86)\\shop.js:3:4'],
    ['secret (webpack-internal:///(rsc)/./shop.ts:3:4)', 'webpack-internal:///(rsc)/./shop.ts:3:4'],
    ['async /app (2)/küche.js:3:4', '/app (2)/küche.js:3:4'],
    ['eval (eval at make (/shop.js:3:4), <anonymous>:5:6)', '/shop.js:3:4'],
    ['new URL (node:internal/url:3:4)', 'node:internal/url:3:4'],
  ])('gives the place of the frame %s without its function, whose name may be a key', (frame, place) => {
    expect(describeThrown(Object.assign(new Error('a'), { stack: `Error: a\n    at ${frame}` }))).toBe(`Error at ${place}`)
  })

  it('names the class of an error without a stack', () => {
    expect(describeThrown(Object.assign(new RangeError('secret'), { stack: undefined }))).toBe('RangeError')
  })

  it.each([
    ['a message that was replaced', 'Error: b\n    at /secret:1:1\n    at order (/shop.js:3:4)', 'Error'],
    ['a message that was cut', 'Error: a\n    at secret, 12:30:00\n    at order (/shop.js:3:4)', 'Error at /shop.js:3:4'],
    ['the cause of an error without frames', 'Error: a\nCaused by: b\n    at /secret:1:1', 'Error'],
    ['a key with a carriage return', 'Error: a\n    at order [as /secret:1:1\rb] (/shop.js:3:4)', 'Error at /shop.js:3:4'],
    ['a key with a path and a line feed', 'Error: a\n    at order [as a (/secret 12:30:00)\nb] (/shop.js:3:4)', 'Error'],
    ['a name with a line feed', 'Error: a\n    at 12/05 secret 12:30:00\nb (/shop.js:3:4)', 'Error'],
    ['a name with a slash', 'Error: a\n    at users/secret (rules.js:3:4)', 'Error'],
    ['a very long frame', `Error: a\n    at ${' (/'.repeat(20_000)}:1:1\n    at /shop.js:3:4`, 'Error at /shop.js:3:4'],
    ['a key with a line feed', 'Error: a\n    at order [as /secret:1:1\nb] (/shop.js:3:4)', 'Error'],
  ])('takes no place from %s', (_, stack, described) => {
    expect(describeThrown(Object.assign(new Error('a'), { stack }))).toBe(described)
  })
})

it('a query of the server has the name of its function, and reading the user is not a failure', () => {
  const { leader, block, run, sum, lines } = monitoredCluster()
  const mine = query(z.number(), {
    allow: (_state, _ms, { user }) => user === 'ann',
    select: function mine(_, ms) {
      if (ms === 0) throw new Error('a bug')
      return block(ms)
    },
  })
  for (const ms of [0, 100, 400]) leader().query$(mine, ms, { user: 'ann' }).subscribe()
  run(100)
  expect(['ok', 'threw'].map((outcome) => sum(`queries_total{query="mine",outcome="${outcome}"}`))).toEqual([2, 1])
  expect(sum('query_seconds_sum{query="mine"}')).toBe(0.5)
  expect(lines).toEqual([expect.stringContaining('The query mine has blocked the event loop for 400 ms')])
})

describe('the monitor of jobs', () => {
  it('counts and times schedules, due rows and singletons', () => {
    const { shop, leader, scheduler, block, run, sum, lines } = monitoredCluster()
    const store = leader()
    store.dispatch(shop.ordered('a'))
    store.schedule('report', { next: (ms) => (ms < 4_000 ? 4_000 : null) }, () => timer(250, scheduler)).subscribe()
    store
      .due('ship', {
        rows: (state) => state.shop,
        at: 'at',
        work: ({ id, attempt }) => (attempt === 1 ? throwError(() => new Error('down')) : shop.shipped(id)),
      })
      .subscribe()
    store.singleton('feed', () => NEVER).subscribe()
    store.singleton('odd\u001b[2J', () => block(300)).subscribe()
    run(10_000)
    store.kill()
    const ends = { report: [1, 0, 0], ship: [1, 1, 0], feed: [0, 0, 1] }
    for (const [name, counts] of Object.entries(ends))
      expect(['ok', 'threw', 'stopped'].map((outcome) => sum(`jobs_total{name="${name}",outcome="${outcome}"}`))).toEqual(counts)
    expect([sum('job_seconds_sum{name="report"}'), sum('job_seconds_count{name="feed"}')]).toEqual([0.25, 0])
    expect(lines).toEqual([expect.stringContaining('The job odd\\x1b[2J has blocked the event loop for 300 ms')])
  })

  it('has a limit of names', () => {
    const { leader, text } = monitoredCluster()
    for (let i = 0; i < 300; i++) leader().singleton(`tenant ${i}`, () => NEVER)
    expect(new Set(text().match(/name="[^"]+"/g)).size).toBe(257)
  })
})

it('a stall is blamed only on code that ran for half of it', () => {
  let now = 0
  const culprits = new Culprits(() => now)
  const end = culprits.beginRun('the job early')
  now = 400
  end()
  culprits.beginRun('the job late')
  culprits.addCall('the query board', 120)
  expect(culprits.blame(400)).toEqual({ suspects: ['the job early'] })
  culprits.addCall('the query board', 120)
  expect(culprits.blame(400)).toEqual({ culprit: 'the query board' })
  culprits.clear()
  expect(culprits.blame(400)).toEqual({})
})

it('the errors that pages cause fill no log, even if each has another message', () => {
  const lines: string[] = []
  let now = 0
  const report = errorReporter((line) => lines.push(line), { now: () => now })
  for (let i = 0; i < 100; i++) report('a', `order ${i}`)
  report('b', 'another')
  now = 60_000
  report('a', 'later')
  expect(lines.slice(19)).toEqual([expect.stringMatching(/^a: order 19 .*left out/), 'b: another', 'a: later'])
})
