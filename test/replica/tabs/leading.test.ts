import { describe, expect, it } from '@jest/globals'
import { BehaviorSubject, EMPTY, merge, type Observable, Subject } from 'rxjs'
import { nodeId } from '../../../src/raft/ids.js'
import { type Configuration, votersOnly } from '../../../src/raft/state/configuration.js'
import { changeFor, leading, successorOf, type TabRaft } from '../../../streams/replica/tabs/leading.js'
import type { Tabs } from '../../../streams/replica/tabs/presence.js'
import type { MarbleHelpers } from '../../../streams/testing.js'
import { marblesWith } from '../../../marbles/marblesWith.js'

const voters = (...ids: ReadonlyArray<string>) => votersOnly(ids.map(nodeId))

/** `n1 n2* n3`: the open tabs; a star marks those that the user can see. */
const tabs = (text: string): Tabs => {
  const words = text.split(' ')
  const visible = words.filter((word) => word.endsWith('*')).map((word) => word.slice(0, -1))
  return { open: new Set(words.map((word) => word.replace('*', ''))), visible: new Set(visible) }
}

/** What `n1` asks for. A change of members is done at once, and each transfer fails. */
const asksOf = (role$: Observable<string>, tabs$: Observable<Tabs>, { scheduler }: MarbleHelpers, first: Configuration) => {
  const configuration$ = new BehaviorSubject<Configuration>(first)
  const asks$ = new Subject<string>()
  const raft = {
    id: 'n1',
    role$,
    configuration$,
    changeMembership: () => {
      configuration$.next(voters('n1', 'n2'))
      asks$.next('+')
      return { progress$: EMPTY }
    },
    transferLeadership: (to: string) => {
      asks$.next(to.slice(1))
      return { progress$: EMPTY }
    },
  } as unknown as TabRaft
  return merge(asks$, leading(raft, tabs$, scheduler))
}

const marbles = marblesWith(it)
const roles = { f: 'Follower', l: 'Leader' }
const seen = { a: tabs('n1*'), b: tabs('n1* n2'), c: tabs('n1 n2*') }

marbles('a leader adds a tab that has come, and hands over when it is hidden; a follower does neither', (helpers) => {
  const role$ = '  f--l---------------f---'
  const tabs$ = '  -a---a--b---c---c---c--'
  const asks = '   --------+---2----------'
  const { hot, expectObservable } = helpers
  expectObservable(asksOf(hot(role$, roles), hot(tabs$, seen), helpers, voters('n1'))).toBe(asks)
})

marbles('a transfer that failed is tried again after ten seconds: commands wait during each', (helpers) => {
  const tabs$ = '  -c-c-c 9994ms c-c-c--'
  const asks = '   -2---- 9994ms --2----'
  const { cold, hot, expectObservable } = helpers
  expectObservable(asksOf(cold('l', roles), hot(tabs$, seen), helpers, voters('n1', 'n2'))).toBe(asks)
})

describe('the leader n1 changes', () => {
  const withLearner: Configuration = { ...voters('n1'), learners: [{ id: nodeId('n2'), incarnation: null }] }
  it.each([
    ['nothing if the members are the open tabs', voters('n1', 'n2'), 'n1 n2', null],
    ['first the closed tabs: they count, and do not answer', voters('n1', 'n2'), 'n1 n3', { remove: ['n2'] }],
    ['then the new ones', voters('n1'), 'n1 n3', { add: ['n3'] }],
    ['a learner that did not catch up in time: it votes now', withLearner, 'n1 n2', { promote: ['n2'] }],
    ['nothing about itself: it hands over before it is removed', voters('n1', 'n2'), 'n2', null],
  ])('%s', (_, configuration, open, change) => {
    expect(changeFor('n1', configuration, tabs(open))).toEqual(change)
  })
})

describe('the leader n1 hands over', () => {
  it.each([
    ['not while the user sees it', 'n1* n2*', null],
    ['to a tab that the user sees', 'n1 n2 n3*', 'n3'],
    ['not to another hidden tab', 'n1 n2 n3', null],
    ['to any open tab if its own is closed', 'n2 n3', 'n2'],
    ['not to a tab that is closed, too', 'n3', 'n3'],
    ['not to one that cannot vote', 'n1 n4*', null],
  ])('%s', (_, seenTabs, successor) => {
    expect(successorOf('n1', voters('n1', 'n2', 'n3'), tabs(seenTabs))).toBe(successor)
  })
})
