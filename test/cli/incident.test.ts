import { expect, it } from '@jest/globals'
import { Clocks } from '../../cli/incident/clocks.js'
import type { Fact } from '../../cli/incident/facts.js'
import { electionsIn, type Happened, type TimelineRun, sentencesOf, slownessIn } from '../../cli/incident/timeline.js'
import { factOf, withoutEffectsOfStalls } from '../../cli/incident/stalls.js'
import type { Part } from '../../cli/incident/rings.js'
import { cluster } from '../server/cluster.js'

const runs = (group: number): ReadonlyArray<TimelineRun> =>
  ['n1', 'n2', 'n3'].map((id) => {
    const until = id === 'n2' ? 1_000 : 9_000
    return { run: id, id, group, isWhole: true, from: 0, until, ended: until, gaps: [] }
  })
const at = (time: number, id: string, group: number, fact: Fact): Happened => ({ id, group, at: time, fact })
const stands: Fact = { _tag: 'Stands', leader: 'n2', silentMs: 510, isTransfer: false }

it('groups that lose their leader by one cause have one sentence', () => {
  const happened = [
    at(1_500, 'n1', 2, stands),
    at(1_550, 'n1', 2, { _tag: 'Leads', term: 3 }),
    at(1_600, 'n3', 5, stands),
    at(1_700, 'n3', 5, { _tag: 'Leads', term: 2 }),
    at(5_000, 'n1', 5, { ...stands, leader: 'n3', isTransfer: true }),
    at(5_010, 'n1', 5, { _tag: 'Leads', term: 3 }),
  ]
  expect(sentencesOf(electionsIn(happened, [...runs(2), ...runs(5)])).map(({ text }) => text)).toEqual([
    '00:00:01.500 The groups 2 and 5 hear nothing of their leader n2. n2 made its last step at 00:00:01.000: it was killed, or its machine stopped. New leaders: n1 in 2; n3 in 5. Each election took 100 ms at most.',
    '00:00:05.000 n1 stands for election in group 5: the leader handed over to it. 00:00:05.010 n1 leads in term 3, 10 ms later.',
  ])
  const ofOne = happened.filter(({ group }) => group === 2)
  expect(sentencesOf(electionsIn(ofOne, runs(2)))[0]!.text).toMatch(/^00:00:01.500 n1 stands for election: it had heard nothing of n2/)
})

it('a process that stands still is reported once for all its groups', () => {
  const paused = (time: number, group: number): Happened => at(time, 'n1', group, { _tag: 'Paused', forMs: 800 })
  const once = [paused(2_000, 0), paused(2_001, 1), paused(2_002, 2)]
  expect(slownessIn(once)).toEqual([{ at: 1_200, text: '00:00:01.200 n1 stood still, for 800 ms at most.' }])
  expect(slownessIn([...once, paused(4_000, 0)])[0]!.text).toContain('n1 stood still 2 times')
})

it('a server that stands while the others have a leader begins no election', () => {
  const removed: Fact = { ...stands, leader: null, silentMs: null }
  const happened = [
    at(500, 'n2', 2, { _tag: 'Leads', term: 1 }),
    at(600, 'n3', 2, removed),
    at(1_500, 'n1', 2, stands),
    at(1_550, 'n1', 2, { _tag: 'Leads', term: 2 }),
    at(3_000, 'n3', 2, removed),
  ]
  const texts = (some: ReadonlyArray<Happened>) => electionsIn(some, runs(2)).map(({ text }) => text)
  expect(texts(happened)).toEqual([
    '00:00:00.500 n2 leads in term 1.',
    expect.stringMatching(/^00:00:01.500 n1 stands for election: .* 00:00:01.550 n1 leads in term 2, 50 ms later.$/),
  ])
  expect(texts([...happened, at(2_900, 'n1', 2, { _tag: 'StepsDown' })].sort((a, b) => a.at - b.at))[2]).toMatch(
    /No recorded server led after it\.$/,
  )
})

it.each([
  [{ gcMs: 700, cpuMs: 1_500 }, 'the garbage collector paused it'],
  [{ gcMs: 20, cpuMs: 790 }, 'code in its process blocked the event loop'],
  [{ gcMs: 0, cpuMs: 3 }, 'its process was suspended, had no processor, or waited in a synchronous call'],
])('a leader that stood still with %j is blamed for that, and its disk is not', (used, cause) => {
  const happened = withoutEffectsOfStalls([
    at(1_500, 'n1', 2, { ...stands, leader: 'n3' }),
    at(1_550, 'n1', 2, { _tag: 'Leads', term: 2 }),
    at(1_800, 'n3', 0, factOf({ at: 1_800, forMs: 800, ...used })),
    at(1_801, 'n3', 2, { _tag: 'SlowDisk', forMs: 850 }),
    at(1_802, 'n3', 2, { _tag: 'SlowAnswer', peer: 'n1', forMs: 850 }),
    at(1_803, 'n1', 2, { _tag: 'SlowDisk', forMs: 850 }),
  ])
  expect(electionsIn(happened, runs(2))[0]!.text).toContain(`n3 stood still for 800 ms: ${cause}.`)
  expect(slownessIn(happened).map(({ text }) => text)).toEqual([
    `00:00:01.000 n3 stood still, for 800 ms at most: ${cause}.`,
    expect.stringContaining('The disk of n1 was slow'),
  ])
})

it.each([
  [{ culprit: 'the job \u001b[2J' }, 'the job \\x1b[2J blocked the event loop'],
  [{ culprit: 'the query board', gcMs: 700 }, 'the garbage collector paused it in the query board'],
  [{ suspects: ['the job a', 'the job b'] }, 'code in its process blocked the event loop while the job a and the job b ran'],
])('a stall names the code of the application: %j', (blame, cause) => {
  expect(factOf({ at: 1_800, forMs: 800, gcMs: 0, cpuMs: 800, ...blame })).toMatchObject({ cause })
})

it('finds equal clocks equal, although all commit notices have one number', () => {
  const { servers, elect, run } = cluster({ server: { oneWayCommits: true }, network: { delayMs: { min: 2, max: 2 } } })
  const clocks = new Clocks()
  for (const { id, inspect$ } of servers) {
    const part: Part = { id, run: 1, group: 0, wallMs: 5_000, at: 0, file: Buffer.alloc(0), build: '', stalls: [], failures: [] }
    clocks.begin(part)
    inspect$.subscribe((step) => clocks.see(part, step))
  }
  const { leader } = elect()
  for (let command = 0; command < 20; command++) {
    leader.propose('x')
    run(500)
  }
  expect([...clocks.offsets().values()]).toEqual([5_000, 5_000, 5_000])
})
