import { expect, it } from '@jest/globals'
import { existsSync } from 'node:fs'
import { nodeId } from '../../src/raft/ids.js'
import { utf8 } from '../../streams/wire/codec.js'
import { Session } from '../../web/playground/session.js'
import { scriptFor, presets } from '../../web/playground/presets.js'

const n = (ordinal: number) => nodeId(`n${ordinal}`)

/** What a reader sees at a time: who leads in which term, and the commands in a log. */
const seenIn = (title: string) => {
  const session = new Session(scriptFor(presets.find((preset) => preset.title === title)!))
  const state = (ordinal: number) => session.run.stateOf(n(ordinal))!
  return {
    session,
    state,
    /** When the server sent messages of that kind, and their contents. */
    sent: (ordinal: number, tag: string) =>
      session.run.happenings.flatMap((h) =>
        h._tag === 'Sent' && h.id === n(ordinal) && h.message._tag === tag ? [{ ...h.message, at: h.at }] : [],
      ),
    leader: (timeMs: number) => {
      session.goTo(timeMs)
      const { leader } = session.run
      return leader === null ? null : `${leader.id} in term ${session.run.stateOf(leader.id)!.currentTerm}`
    },
    commands: (ordinal: number) =>
      [...state(ordinal).log].filter(({ kind }) => kind === 'command').map(({ command }) => utf8.decode(command)),
  }
}

it('the leader crashes', () => {
  const { leader, state } = seenIn('The leader crashes')
  expect([leader(390), leader(410), leader(700), leader(1_000)]).toEqual(['n1 in term 1', null, 'n2 in term 2', 'n2 in term 2'])
  expect(state(1).role._tag).toBe('Follower')
})

it('the votes are split', () => {
  const { leader, state, sent } = seenIn('The votes are split')
  expect(leader(310)).toBeNull()
  expect([1, 2, 3, 4, 5].map((ordinal) => state(ordinal).votedFor)).toEqual(['n1', 'n2', 'n3', 'n1', 'n5'])
  expect(leader(440)).toBe('n2 in term 2')
  const standsAt = (ordinal: number) => sent(ordinal, 'RequestVote').find(({ term }) => term === 2)?.at ?? Infinity
  expect(standsAt(2)).toBeLessThan(Math.min(...[1, 3, 4, 5].map(standsAt)))
})

it.each(['paper', 'library'])('a majority elects the first leader, by the rules of the %s', (rules) => {
  const session = new Session(scriptFor({ ...presets[0]!, run: `rules=${rules}&until=1000&1.crash.n4&1.crash.n5` }))
  expect(session.run.leader).not.toBeNull()
})

it('the network splits', () => {
  const { leader, commands, state } = seenIn('The network splits')
  expect([leader(600), leader(1_100)]).toEqual(['n1 in term 1', 'n4 in term 2'])
  expect([commands(1), commands(2), state(1).commitIndex, commands(4)]).toEqual([['x'], ['x'], 1, ['y']])
  expect([leader(1_400), ...[1, 2, 3, 4, 5].map(commands)]).toEqual(['n4 in term 2', ['y'], ['y'], ['y'], ['y'], ['y']])
})

it('one link is cut: with Figure 2 alone the lead changes hands, and with pre-vote it stays', () => {
  const [paper, library] = [seenIn('One link is cut, and the lead changes hands'), seenIn('One link is cut, and the leader stays')]
  expect([paper.leader(390), paper.leader(700)]).toEqual(['n1 in term 1', 'n3 in term 2'])
  expect(library.leader(3_000)).toBe('n1 in term 1')
  expect(library.sent(3, 'RequestVote')).toEqual([])
  for (const other of [2, 4, 5]) expect(library.sent(other, 'PreVoteReply').at(-1)).toMatchObject({ to: 'n3', voteGranted: false })
})

it('the disk of the leader is slow', () => {
  const { leader, state } = seenIn('The disk of the leader is slow')
  expect(leader(505)).toBe('n1 in term 1')
  expect(state(1).commitIndex).toBe(3)
  expect(state(1).writeProgress.index).toBeLessThan(2)
})

it('a disk is lost', () => {
  const { session } = seenIn('A disk is lost')
  const isMember = (timeMs: number): boolean => {
    session.goTo(timeMs)
    return session.isMember(n(4))
  }
  expect([390, 700, 1_000].map(isMember)).toEqual([true, false, true])
})

it('three groups on five machines', () => {
  const { session } = seenIn('Three groups on five machines')
  const leaders = (timeMs: number) => {
    session.goTo(timeMs)
    return session.runs.map(({ leader }) => leader?.id)
  }
  expect(leaders(390)).toEqual(['n1', 'n3', 'n5'])
  expect(session.runs.map((run) => run.stateOf(n(3))?.id)).toEqual(['n3', 'n3', 'n3'])
  expect(leaders(950)).toEqual(['n1', 'n2', 'n5'])
})

it('each begins before its first action, and names a page that is there', () => {
  for (const preset of presets) {
    const { untilMs, actions } = scriptFor(preset)
    expect(untilMs).toBeLessThan(actions[0]?.atMs ?? Number.POSITIVE_INFINITY)
    expect(existsSync(`docs/${preset.page}.md`)).toBe(true)
  }
})
