import { describe, expect, it } from '@jest/globals'
import { showBoth } from '../../../cli/archive/values.js'
import { emptyMinute, stepMinute } from '../../../cli/dashboard/activity.js'
import { Feed } from '../../../cli/dashboard/feed.js'
import { type Knowledge, learn, overviewOf } from '../../../cli/dashboard/overview.js'
import { rowIn, valueIn, withFirstColumns } from '../../../cli/dashboard/parts.js'
import { createReader } from '../../../cli/dashboard/reads.js'
import { samplesIn } from '../../../cli/dashboard/samples.js'
import type { Survey } from '../../../cli/dashboard/survey.js'

const status = {
  leader: 'n1',
  reason: null,
  voters: ['n1', 'n2', 'n3'],
  failureTolerance: 1,
  conditions: [],
  term: 1,
  commitIndex: 9,
  lastApplied: 7,
  store: { bytes: 1, maxBytes: 100 },
}

const commands = (applied: number, threw = 0): string =>
  Object.entries({ applied, threw })
    .map(([outcome, value]) => `rxraft_store_commands_total{type="a/\\"b",outcome="${outcome}"} ${value}\n`)
    .join('')

/** Each poll has the metrics of three replicas. Null is silent, and `busy` sends only a status. */
const after = (polls: ReadonlyArray<ReadonlyArray<string | null>>, more = {}) => {
  const knowledge = polls.reduce<Knowledge | null>((before, texts, second) => {
    const members = texts.map((text, i) => ({
      id: `n${i + 1}`,
      name: `n${i + 1}`,
      address: { host: '127.0.0.1', port: i },
      status: text === null ? null : { ...status, id: `n${i + 1}`, role: i === 0 ? 'Leader' : 'Follower', ...more },
      samples: text === null || text === 'busy' ? null : samplesIn(text),
    }))
    return learn(before, { at: 1_000 * second, members } as unknown as Survey)
  }, null)
  return overviewOf(knowledge!, false)
}

it('counts a member without a known address as down', () => {
  const { members, verdict } = after([['', '']], { learners: ['n4'] })
  expect(members.filter(({ figures }) => figures === null)).toMatchObject([
    { id: 'n3', votes: true },
    { id: 'n4', votes: false },
  ])
  expect(verdict).toEqual({
    health: 'Degraded',
    summary: 'The cluster takes commands. No replica may fail.',
    findings: ['n3', 'n4'].map((id) => `${id} does not answer at any known address. Start it, or add its \`listen\` to --replicas.`),
  })
})

it.each([
  [{ conditions: [{ _tag: 'NoCommits', message: 'Mend n2.' }] }, 'Unavailable', 'The cluster takes no commands.', ['Mend n2.']],
  [
    { conditions: [{ _tag: 'FormerFormat', message: 'Wait.' }] },
    'Unavailable',
    'The cluster takes no commands.',
    ['n1: Wait.', 'n2: Wait.', 'n3: Wait.'],
  ],
  [
    { conditions: [{ _tag: 'DiskFull', message: 'Full.' }] },
    'Degraded',
    'The leader n1 is unwell',
    ['n1: Full.', 'n2: Full.', 'n3: Full.'],
  ],
  [{ conditions: [{ _tag: 'DiskFull', message: 'Full.' }], role: 'Follower' }, 'Degraded', 'Too few voters can store', expect.any(Array)],
  [{ conditions: [{ _tag: 'Later', message: 'New.' }] }, 'Degraded', 'The cluster takes commands.', ['n1: New.', 'n2: New.', 'n3: New.']],
  [{ activation: { _tag: 'Migrating' } }, 'Healthy', 'Commands wait until the migration', []],
])('the verdict on replicas with %j', (more, health, summary, findings) => {
  expect(after([['', '', '']], more).verdict).toEqual({ health, summary: expect.stringContaining(summary), findings })
})

describe('the findings', () => {
  const leaderless = { _tag: 'Leaderless', message: 'No leader is heard. Full.' }
  const full = { _tag: 'DiskFull', message: 'Full.' }

  it('begin with the causes, also if the cluster is unavailable', () => {
    const more = { role: 'Follower', voters: ['n1', 'n2'], leader: null, reason: leaderless.message, conditions: [leaderless, full] }
    expect(after([['', '']], more).verdict.findings).toEqual([
      'n1: Full.',
      'n2: Full.',
      expect.stringMatching(/^No leader is known/),
      'n1: No leader is heard. Meanwhile n1 is not ready.',
      'n2: No leader is heard. Meanwhile n2 is not ready.',
    ])
  })

  it('have their tags in the row of a replica, unless they are about other replicas', () => {
    const { members } = after([['']], { voters: ['n1'], conditions: [leaderless, full, { _tag: 'FollowerStalled', message: 'Mend n2.' }] })
    expect(members).toMatchObject([{ figures: { conditions: ['DiskFull', 'Leaderless'] } }])
  })

  it('say what a reducer without a name stands for', () => {
    const lacking = 'rxraft_store_commands_total{type="(unknown)",outcome="failed"} 2'
    expect(after([[lacking]], { voters: ['n1'] }).verdict.findings).toEqual([expect.stringMatching(/^A leader lacked the reducer/)])
  })
})

describe('a scan', () => {
  const proposals = (outcomes: Readonly<Record<string, number>>): string =>
    Object.entries(outcomes)
      .map(([outcome, value]) => `rxraft_proposals_total{outcome="${outcome}"} ${value}\n`)
      .join('')
  const none = proposals({ applied: 0, refused: 0, declined: 0, threw: 0 })
  const some = proposals({ applied: 1, refused: 50, declined: 2, threw: 3 })

  it('has the outcomes of all proposers in its verdict', () => {
    const polls = [none, some].map((own) => [own, own, none])
    expect(after(polls, { store: null })).toMatchObject({
      activities: [{ name: '(scan)', runs: [12], declines: [4], failures: [6] }],
      verdict: { health: 'Degraded', findings: ['The reducer of the scan has failed in 6 of 12 recent runs.'] },
    })
  })

  it('is not seen in the proposals of another server', () => {
    expect(after([[proposals({ applied: 5, refused: 0 })]]).activities).toEqual([])
  })
})

describe('a part of the state', () => {
  const user = (name: string) => ({ name, address: 'Hauptstraße 1, 10115 Berlin' })

  it('has columns if it holds records of one kind', () => {
    const columns = (name: string) => Object.entries(user(name)).map(([field, text]) => [field, `"${text}"`])
    expect(valueIn(JSON.stringify({ a: user('Ann'), b: user('Bob') }), [])).toMatchObject({
      rows: [
        { key: 'a', fields: columns('Ann') },
        { key: 'b', fields: columns('Bob') },
      ],
    })
  })

  it('has a line for each part of a long record, and no key adds a line', () => {
    const users = { 'a\nb': user('Ann'), c: 1 }
    expect(valueIn(JSON.stringify({ users, short: { n: 1 } }), [])).toMatchObject({
      rows: null,
      fields: [
        ['users', `a\\nb: ${JSON.stringify(user('Ann'))}\nc: 1`],
        ['short', '{"n":1}'],
      ],
    })
  })
})

it('a silent learner comes with the advice to remove it', () => {
  expect(after([['', '', '', '', null]], { learners: ['n4', 'n5'] }).notes).toEqual([expect.stringContaining('`rxraft member remove n5`')])
})

it('refused commands are named for a minute, and change neither the verdict nor the table of reducers', () => {
  const refused = (count: number): string => `rxraft_store_command_refusals_total{type="unknown",reason="unknownReducer"} ${count}\n`
  const [quiet, later] = [
    ['', '', ''],
    [refused(3), refused(4), ''],
  ]
  expect(after([quiet, later])).toMatchObject({
    refusals: 'Commands of pages were refused in the last minute: 7 of unknown (unknownReducer).',
    verdict: { health: 'Healthy', findings: [] },
    activities: [],
  })
  expect(after([quiet, ...Array.from({ length: 62 }, () => later)]).refusals).toBeNull()
})

describe('the overview', () => {
  it('adds the replicas up, through a silence and a restart', () => {
    const { activities } = after([
      [commands(100), commands(50), ''],
      [commands(103), commands(51), ''],
      [null, commands(51), ''],
      [commands(110), commands(51), ''],
      [commands(2, 5), commands(51), ''],
    ])
    expect(activities).toMatchObject([{ name: 'a/"b', runs: [4, 0, 7, 7], failures: [0, 0, 0, 5] }])
  })

  it('notices a restart by a counter that has gone', () => {
    const { activities } = after([[commands(900, 5)], [commands(900, 5).replace(/.*\n/, '')]])
    expect(activities).toMatchObject([{ failures: [5] }])
  })

  it('does not count the commands of a long silence as recent', () => {
    const { activities } = after([
      [commands(0), ''],
      ...Array.from({ length: 90 }, () => [null, '']),
      [commands(0, 600), ''],
      [commands(0, 601), ''],
    ])
    expect(activities[0]!.failures.filter(Boolean)).toEqual([1])
  })

  it.each([
    [null, null],
    [{ problem: null, lagMs: 0 }, 0],
  ])('gives the archive %j the lag %s', (archive, lag) => {
    expect(after([['']], { archive }).archiveLagMs).toBe(lag)
  })

  it('has the latencies of the last minute only', () => {
    const times = (fast: number, all: number): string =>
      [
        `bucket{query="q",le="0.001"} ${fast}`,
        `bucket{query="q",le="0.05"} ${all}`,
        `bucket{query="q",le="+Inf"} ${all}`,
        `count{query="q"} ${all}`,
      ]
        .map((line) => `rxraft_store_query_seconds_${line}\n`)
        .join('')
    const { activities } = after(Array.from({ length: 100 }, (_, second) => [times(Math.min(second, 30), second), '', '']))
    expect(activities).toMatchObject([
      {
        kind: 'query',
        durations: {
          count: 60,
          atMost: [
            { ms: 1, count: 0 },
            { ms: 50, count: 60 },
          ],
        },
      },
    ])
  })

  it('leaves a long outage out of the last minute, whose rates it would lower', () => {
    const { intervals } = [0, 1_000, 600_000, 601_000].reduce((minute, at) => stepMinute(minute, { at, members: [] }), emptyMinute)
    expect(intervals).toMatchObject([{ ms: 1_000 }])
  })

  it.each([
    ['Healthy', commands(99, 1), {}, '1 replica may fail'],
    ['Degraded', commands(0, 37), {}, 'has failed in 37 of 37 earlier runs'],
    ['Degraded', 'rxraft_due_rows{name="mail"} 3\nrxraft_due_lag_seconds{name="mail"} 61', {}, 'mail is 1 min 01 s late'],
    ['Healthy', 'rxraft_schedule_hung_seconds{name="sync"} 0', {}, '1 replica may fail'],
    ['Degraded', 'rxraft_schedule_hung_seconds{name="sync"} 7200', {}, 'The job sync hangs: its run has lasted 2 h'],
    ['Degraded', '', { store: { bytes: 80, maxBytes: 100 } }, '80 B of 100 B'],
    ['Degraded', '', { archive: { problem: 'The sink fails.' } }, 'The sink fails.'],
    ['Degraded', 'busy', {}, 'n1 has not sent its metrics'],
    ['Unavailable', '', { role: 'Follower', reason: 'It waits.' }, 'n2 is not ready'],
  ])('is %s in case %#', (health, metrics, more, sentence) => {
    const { verdict } = after([[metrics, '', '']], more)
    expect([verdict.health, verdict.summary + verdict.findings.join()]).toEqual([health, expect.stringContaining(sentence)])
  })
})

describe('the feed', () => {
  const failed = { index: 1, type: 'a/b', outcome: 'Threw', payload: { cards: ['42"42'] }, problem: 'Card 42"42 is "42\\"42".' }

  it.each([false, true])('shows payloads, also in errors: %s', (shows) => {
    const feed = new Feed(shows)
    feed.take(failed, 0)
    expect(feed.read('A/B threw', 0).items).toMatchObject([
      shows ? { payload: JSON.stringify(failed.payload), problem: failed.problem } : { payload: null, problem: 'Card ••• is "•••".' },
    ])
  })

  it('hides a long value of the payload, although the store has cut the message within it', () => {
    const feed = new Feed(false)
    const payload = { user: 'anna', key: 'secret of anna '.repeat(100) }
    feed.take({ ...failed, payload, problem: `anna has the bad key ${payload.key}`.slice(0, 1_000) }, 0)
    expect(feed.read('', 0).items).toMatchObject([{ problem: '••• has the bad key •••' }])
  })

  it('gets the last errors again after it was cleared, each once and with its earliest time', () => {
    const feed = new Feed(false)
    const lastErrors = [null, 9, 7].map((at) => JSON.stringify({ ...failed, at }))
    for (const line of [{ after: 0 }, failed]) feed.take(line, 0)
    feed.clear()
    feed.recall(lastErrors)
    feed.take({ after: 1, lastErrors }, 100)
    expect([feed.read('', 0).items, feed.lastThrows]).toMatchObject([[{ index: 1, at: 7 }], [{ type: 'a/b', at: 7 }]])
  })

  it('keeps the last errors of 64 reducers when it drops old commands', () => {
    const feed = new Feed(false)
    for (let index = 1; index <= 70; index++) feed.take({ ...failed, index, type: `a/${index}` }, 0)
    for (let index = 71; index < 99; index++) feed.take({ index, type: 'c/d', outcome: 'Reduced', user: 'x'.repeat(1 << 20) }, 0)
    expect(feed.read('threw', 0).items).toMatchObject(Array.from({ length: 64 }, (_, i) => ({ index: 70 - i })))
  })

  it('says that a replica which is behind may repeat commands', () => {
    const feed = new Feed(false)
    for (const line of [{ after: 0 }, failed, { after: 0 }]) feed.take(line, 0)
    expect(feed.read('other', 0).items).toMatchObject([{ text: expect.stringContaining('twice') }])
  })

  it('marks the commands that it has missed, and those that it has dropped before a tab came', () => {
    const feed = new Feed(false)
    for (const line of [{ after: 0 }, failed, { after: 1 }, { after: 5 }]) feed.take(line, 0)
    const { items, last } = feed.read('other', 0)
    expect(items).toMatchObject([{ text: expect.stringContaining('4 entries up to 5') }])
    for (let index = 0; index < 20; index++) feed.take({ ...failed, index, user: 'x'.repeat(1 << 20) }, 0)
    expect(feed.read('other', last).items).toMatchObject([{ text: 'This tab has missed commands here.' }])
  })
})

it('a long field that has not changed is shown from its beginning', () => {
  const text = 'Dear Ann'.padEnd(1_000)
  expect(showBoth(text, text)[0]).toContain('Dear Ann')
})

it('wide rows fill the same columns, whatever the order of their fields', () => {
  const lineOf = (names: string): string => `"k"\t{${names.replace(/./g, ',"$&":1').slice(1)}}`
  const rows = withFirstColumns(['abcdefghij', 'jihgfedcba'].map(lineOf).map(rowIn))
  expect(rows.map(({ fields }) => fields.map(([name]) => name).join(''))).toEqual(['abcdefgh', 'hgfedcba'])
})

it('reads of data run one at a time, and only 32 wait', async () => {
  const steps: string[] = []
  const read = createReader(() => {
    steps.push('begun')
    return { members: [] } as unknown as Survey
  })
  await Promise.all(
    Array.from({ length: 33 }, () => read([], {}, new AbortController().signal).then(({ status }) => steps.push(String(status)))),
  )
  expect(steps.join(' ').replace(' 429', '')).toMatch(/^(begun 503 ?){32}$/)
})
