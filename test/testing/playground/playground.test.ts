import { describe, expect, it } from '@jest/globals'
import { either } from 'fp-ts'
import * as fc from 'fast-check'
import { nodeId } from '../../../src/raft/ids.js'
import { Groups } from '../../../streams/testing/playground/groups.js'
import { Playing } from '../../../streams/testing/playground/playing.js'
import { type Action, type Deed, deeds, defaultScript, maxRunMs, maxSeed, type Script } from '../../../streams/testing/playground/script.js'
import { scriptOf, textOf } from '../../../streams/testing/playground/text.js'
import { happenedSince } from '../../../streams/testing/playground/window.js'

const read = (text: string): Script => {
  const script = scriptOf(text)
  if (either.isLeft(script)) throw script.left
  return script.right
}
const played = (link: string, ...stops: ReadonlyArray<number>): Playing => {
  const script = read(link)
  const playing = new Playing(script)
  for (const stop of [...stops, script.untilMs]) playing.runUntil(stop)
  return playing
}
const hashOf = (link: string, ...stops: ReadonlyArray<number>): string => played(link, ...stops).hash
const rolesOf = (playing: Playing): ReadonlyArray<string> =>
  playing.machines.map(({ id, running }) => (running === null ? 'down' : playing.stateOf(id)!.role._tag))

/** One detail that fits each deed. */
const details: Readonly<Record<Deed, ReadonlyArray<string>>> = {
  ...{ crash: [''], restart: [''], wipe: [''], add: [''], remove: [''], lead: [''] },
  ...{ cut: ['', 'n2'], heal: ['', 'n9'], slow: ['0', '40', '9999'], propose: ['x', 'Z'] },
}
const ordinal = fc.integer({ min: 1, max: 9 })
const action = fc
  .record({
    atMs: fc.integer({ min: 0, max: maxRunMs }),
    deed: fc.constantFrom(...(Object.keys(deeds) as Deed[])),
    ordinal,
    pick: fc.nat(),
  })
  .map(({ atMs, deed, ordinal, pick }): Action => {
    const fitting = details[deed]
    return { atMs, deed, server: nodeId(`n${ordinal}`), detail: fitting[pick % fitting.length]! }
  })
const script = fc.record({
  seed: fc.integer({ min: 0, max: maxSeed }),
  servers: ordinal,
  groups: ordinal,
  untilMs: fc.integer({ min: 0, max: maxRunMs }),
  electionTimeoutMs: fc.record({ min: fc.integer({ min: 60, max: 200 }), max: fc.integer({ min: 200, max: maxRunMs }) }),
  heartbeatMs: fc.integer({ min: 10, max: 59 }),
  delayMs: fc.integer({ min: 1, max: 10_000 }),
  fsyncMs: fc.integer({ min: 0, max: 9_999 }),
  rules: fc.constantFrom('library' as const, 'paper' as const),
  actions: fc.array(action).map((actions) => actions.sort((a, b) => a.atMs - b.atMs)),
})

describe('a script of the playground as text', () => {
  it('is read as it was written, from a link and from a file', async () => {
    await fc.assert(
      fc.property(script, (script) => {
        expect(scriptOf(`https://example.org/playground/#${textOf(script)}`)).toEqual(either.right(script))
        expect(scriptOf(`${textOf(script, '\n')}\n`)).toEqual(either.right(script))
      }),
    )
  })

  it('leaves out what is as usual', () => {
    expect(textOf(defaultScript)).toBe('seed=1&servers=5&until=0')
    expect(textOf({ ...defaultScript, delayMs: 5 })).toBe('seed=1&servers=5&until=0&delay=5')
  })

  it('may have its actions in any order, with spaces in a file', () => {
    expect(read('1500 restart n1\n 1200 crash n1').actions.map(({ atMs }) => atMs)).toEqual([1_200, 1_500])
  })

  it.each(['\r', '\r\n'])('may end its lines in %j', (end) => {
    expect(read(['seed=7', 'until=900', '500 crash n1', ''].join(end))).toEqual(read('seed=7&until=900&500.crash.n1'))
  })

  it.each([
    ['seed=7=8', 'seed: must be a whole number from 0 to 4294967295, not "7=8"'],
    ['timeout=150..300', 'timeout=150..300: must be a range of milliseconds, as in timeout=150-300'],
    ['sed=7', 'sed=7: is neither a setting nor an action: write one of seed, servers, groups, until'],
    ['servers=12', 'servers: must be a whole number from 1 to 9, not 12'],
    ['seed=', 'seed: must be a whole number from 0 to 4294967295, not ""'],
    ['timeout=300-150', 'timeout: must be { min, max }, whole numbers with 20 ≤ min ≤ max'],
    ['timeout=40', 'heartbeat: must be below the shortest timeout (40)'],
    ['rules=mine', 'rules: must be one of library, paper, not "mine"'],
    ['1200.explode.n1', '1200.explode.n1: needs one of these after its time: crash, restart'],
    ['1200.crash.n12', '1200.crash.n12: needs a server from n1 to n9 after crash'],
    ['1200.slow.n1.soon', '1200.slow.n1.soon: must have after n1: the milliseconds of a write'],
    ['1200.crash.n1.now', '1200.crash.n1.now: must have after n1: nothing'],
    ['999999.crash.n1', '999999.crash.n1: begins with a time in milliseconds, from 0 to 120000'],
    ['x'.repeat(300_000), 'link: must have at most 200000 characters, not 300000'],
    ['1.crash.n1&'.repeat(5_001), 'actions: must be at most 5000, not 5001'],
  ])('that cannot work says what to write: %#', (text, message) => {
    expect(scriptOf(text)).toMatchObject({ left: { name: 'InvalidOption', message: expect.stringContaining(message) } })
  })

  it('is read without a throw, whatever it is', async () => {
    const parts = fc.constantFrom('seed', '=', '&', '#', '.', '1200', 'crash', 'n1', '-', '\n', '__proto__', 'constructor', '%', 'é')
    const nearly = fc.array(parts).map((parts) => parts.join(''))
    await fc.assert(fc.property(fc.oneof(fc.string({ unit: 'binary' }), nearly), (text) => expect(scriptOf(text)).toHaveProperty('_tag')))
  })
})

describe('a run of the playground', () => {
  const busy = '#seed=3&until=2000&800.crash.n1&900.propose.n3.x&1000.restart.n1&1200.wipe.n4&1500.add.n4&1600.add.n6&1700.slow.n2.40'

  it('is the same each time, however its way is cut into steps', () => {
    expect(hashOf(busy)).toBe(hashOf(busy))
    expect(hashOf(busy, 799, 800, 801, 1_234, 1_700)).toBe(hashOf(busy))
    expect(hashOf(busy.replace('seed=3', 'seed=4'))).not.toBe(hashOf(busy))
  })

  it('and a fork of it differ only after the fork', () => {
    const [run, fork] = [busy, busy.replace('1200.wipe.n4', '1200.crash.n5')].map((link) => new Playing(read(link)))
    for (const stop of [500, 1_000, 1_199]) {
      run!.runUntil(stop)
      fork!.runUntil(stop)
      expect(fork!.hash).toBe(run!.hash)
    }
    run!.runUntil(1_200)
    fork!.runUntil(1_200)
    expect(fork!.hash).not.toBe(run!.hash)
  })

  it('has another leader after the first one crashed', () => {
    const first = played('#seed=1&until=1000').leader!.id
    const after = played(`#seed=1&until=2000&1001.crash.${first}`)
    expect(after.leader).not.toBeNull()
    expect(after.leader!.id).not.toBe(first)
    expect(rolesOf(after)).toContain('down')
  })

  it('shows messages on their way, and forgets those that were lost', () => {
    const playing = played('#seed=1&until=1000')
    const leader = playing.leader!.id
    const heartbeatAt = playing.happenings.findLast(({ _tag, id }) => _tag === 'Sent' && id === leader)!.at + 50
    playing.runUntil(heartbeatAt)
    expect(playing.inFlight.map(({ message, fromMs, untilMs }) => [message.from, fromMs, untilMs])).toEqual(
      Array.from({ length: 4 }, () => [leader, heartbeatAt, heartbeatAt + 10]),
    )
    playing.runUntil(heartbeatAt + 30)
    expect(playing.inFlight).toEqual([])
  })

  it('does what is asked for at the beginning of its millisecond, by the script or by hand', () => {
    const playing = played('#seed=1&until=1000')
    const leader = playing.leader!.id
    const heartbeatAt = playing.happenings.findLast(({ _tag, id }) => _tag === 'Sent' && id === leader)!.at + 50
    playing.runUntil(heartbeatAt - 1)
    expect(playing.act('crash', leader)).toBe(true)
    expect([playing.nowMs, playing.inFlight]).toEqual([heartbeatAt, []])
    playing.runUntil(2_000)
    expect(hashOf(`#seed=1&until=2000&${heartbeatAt}.crash.${leader}`)).toBe(playing.hash)
    expect(hashOf(textOf(playing.script))).toBe(playing.hash)
  })

  it('has the happenings of its last part for a picture, with what the servers were before', () => {
    const { happenings } = played('#seed=1&until=1000&820.crash.n5')
    const last = happenedSince(happenings, 905)
    expect(last.filter(({ at }) => at === 0).map(({ id, _tag }) => [id, _tag])).toEqual(
      ['n1', 'n2', 'n3', 'n4'].map((id) => [id, 'Stepped']),
    )
    const messages = last.flatMap((h) => (h._tag === 'Sent' || h._tag === 'Arrived' ? [[h._tag, h.message] as const] : []))
    const sent = messages.flatMap(([tag, message]) => (tag === 'Sent' ? [message] : []))
    expect(messages.every(([, message]) => sent.includes(message))).toBe(true)
    expect(Math.max(...last.map(({ at }) => at))).toBeLessThanOrEqual(95)
    expect(sent.length).toBeGreaterThan(0)
  })

  it('knows the timer of each follower, which fires at its end', () => {
    const playing = played('#seed=1&until=100')
    const first = playing.machines.reduce((a, b) => (a.timer!.untilMs <= b.timer!.untilMs ? a : b))
    const firesAt = first.timer!.untilMs
    playing.runUntil(firesAt - 1)
    expect(rolesOf(playing)).toEqual(Array(5).fill('Follower'))
    playing.runUntil(firesAt)
    expect(playing.stateOf(first.id)!.role._tag).toBe('PreCandidate')
  })

  it('has a server that lost its disk count again after it is added', () => {
    const members = (playing: Playing) => playing.stateOf(playing.leader!.id)!.log.configuration
    const wiped = played('#seed=3&until=1400&1000.wipe.n4')
    expect(wiped.stateOf(nodeId('n4'))!.log.lastIndex).toBe(0)
    const added = played('#seed=3&until=1800&1000.wipe.n4&1500.add.n4')
    expect(added.stateOf(nodeId('n4'))!.log.lastIndex).toBe(added.stateOf(added.leader!.id)!.log.lastIndex)
    expect(members(added)).toMatchObject({ _tag: 'Simple', voters: expect.arrayContaining([expect.objectContaining({ id: 'n4' })]) })
    expect(members(added)).not.toEqual(members(wiped))
  })

  it('cuts a server off, or one link, until it is healed', () => {
    const leader = played('#seed=1&until=1000').leader!.id
    const cut = played(`#seed=1&until=3000&1000.cut.${leader}`)
    expect(cut.leader!.id).not.toBe(leader)
    const healed = played(`#seed=1&until=3000&1000.cut.${leader}&2000.heal.${leader}`)
    expect(healed.stateOf(leader)!.role).toMatchObject({ _tag: 'Follower', leader: healed.leader!.id })
    const other = healed.machines.find(({ id }) => id !== leader)!.id
    const arrivals = (link: string): number =>
      played(link).happenings.filter((h) => h._tag === 'Arrived' && h.at > 1_020 && h.id === other && h.message.from === leader).length
    expect(arrivals(`#seed=1&until=1200&1000.cut.${leader}.${other}`)).toBe(0)
    expect(arrivals(`#seed=1&until=1200&1000.cut.${leader}.${other}&1001.heal.${leader}.${other}`)).toBeGreaterThan(0)
  })

  it('lets servers that are cut off together elect no leader, and the majority goes on', () => {
    const split = played('#seed=1&until=3000&1000.cut.n1&1000.cut.n2')
    const [leader, ...others] = split.machines.filter(({ id }) => split.stateOf(id)!.role._tag === 'Leader').map(({ id }) => id)
    expect([['n3', 'n4', 'n5'].includes(leader!), others]).toEqual([true, []])
    expect([split.isCut(nodeId('n1'), nodeId('n2')), split.isCut(nodeId('n1'), nodeId('n3'))]).toEqual([false, true])
    const asked = split.happenings.filter((h) => h._tag === 'Arrived' && h.id === 'n1' && h.at > 2_000 && h.message.from === 'n2')
    expect(asked.length).toBeGreaterThan(0)
  })

  it('breaks no property of Raft, whatever is done', async () => {
    const soon = fc
      .array(action, { maxLength: 12 })
      .map((actions) => actions.map((action) => ({ ...action, atMs: action.atMs % 2_000 })).sort((a, b) => a.atMs - b.atMs))
    await fc.assert(
      fc.property(fc.nat(), soon, (seed, actions) => {
        const playing = new Playing({ ...defaultScript, seed, untilMs: 2_500, actions })
        playing.runUntil(2_500)
        expect(playing.violation).toBeNull()
      }),
      { numRuns: 60 },
    )
  })
})

describe('several groups on the same machines', () => {
  const run = (link: string): Groups => {
    const script = read(link)
    const groups = new Groups(script)
    groups.runUntil(script.untilMs)
    return groups
  }
  const leaders = ({ runs }: Groups) => runs.map(({ leader }) => leader?.id)

  it('elect a leader each, and only the groups of a machine that crashes elect another one', () => {
    const before = run('seed=6&groups=3&until=380')
    const after = run('seed=6&groups=3&until=1500&400.crash.n3')
    const termOf = (groups: Groups, i: number) => groups.runs[i]!.stateOf(groups.runs[i]!.leader!.id)!.currentTerm
    expect([leaders(before), leaders(after)]).toEqual([
      ['n1', 'n3', 'n5'],
      ['n1', 'n2', 'n5'],
    ])
    expect([0, 1, 2].map((i) => termOf(after, i) - termOf(before, i))).toEqual([0, expect.any(Number), 0])
    expect(after.violation).toBeNull()
  })

  it('give the same hash again, and one group that of a single cluster', () => {
    expect(run('seed=4&groups=3&until=900&500.cut.n2').hash).toBe(run('seed=4&groups=3&until=900&500.cut.n2').hash)
    expect(run('seed=4&until=900').hash).toBe(hashOf('seed=4&until=900'))
  })
})
