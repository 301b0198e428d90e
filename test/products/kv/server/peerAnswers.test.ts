import { describe, expect, it } from '@jest/globals'
import { firstValueFrom, NEVER, type Observable } from 'rxjs'
import type { Auth } from '../../../../src/products/kv/auth/state.js'
import { key } from '../../../../src/products/service/key.js'
import { emptyStore } from '../../../../src/products/kv/store.js'
import { logIndex, nodeId, term } from '../../../../src/raft/ids.js'
import { votersOnly } from '../../../../src/raft/state/configuration.js'
import { decodeJson, decodeQuestion, encodeQuestion, type Question } from '../../../../streams/products/kv/question.js'
import { peerAnswers } from '../../../../streams/products/kv/server/peerAnswers.js'
import { LeadershipTransfer } from '../../../../streams/sinks/leadershipTransfer.js'
import { MembershipStory } from '../../../../streams/sinks/membershipProgress.js'
import { record } from './cluster.js'

const [n4, n5] = [nodeId('n4'), nodeId('n5')]
const catchingUp = (id: typeof n4, at: number) => ({ _tag: 'CatchingUp', id, matchIndex: logIndex(at), lastIndex: logIndex(9) }) as const

/** A server that others ask. The test emits the stages. */
const asked = (auth: Partial<Auth> = {}) => {
  const stories: MembershipStory[] = []
  const transfers: LeadershipTransfer[] = []
  const store = { ...emptyStore({}), auth: { ...emptyStore({}).auth, ...auth } }
  const answer = peerAnswers({
    raft: {
      changeMembership: () => {
        stories.push(new MembershipStory())
        return stories.at(-1)!
      },
      transferLeadership: () => {
        transfers.push(new LeadershipTransfer())
        return transfers.at(-1)!
      },
      metrics$: NEVER,
    } as never,
    store: () => store,
    requests: { submitBytes: () => NEVER },
    hasMap: false,
    watches: () => 0,
  })
  const ask = (question: Question) => record(answer(encodeQuestion(question)))
  return { stories, transfers, answer, ask, said: ({ values }: ReturnType<typeof ask>) => values.map(decodeJson) }
}

const change = (name: string, user: Extract<Question, { readonly _tag: 'ChangeMembers' }>['user'] = null): Question => ({
  _tag: 'ChangeMembers',
  name,
  user,
  change: { add: ['n4', 'n5'] },
})

describe('the server that is asked for a change of members', () => {
  it('reports the stages that came since its last answer, of each server the last news', () => {
    const { stories, ask, said } = asked()
    const first = ask(change('a 1'))
    expect(first.values).toEqual([])
    stories[0]!.tell({ _tag: 'Added', ids: [n4, n5], index: logIndex(3) })
    expect(said(first)).toEqual([[{ _tag: 'Added', ids: ['n4', 'n5'], index: 3 }]])
    for (const stage of [catchingUp(n4, 1), catchingUp(n5, 1), catchingUp(n4, 2)]) stories[0]!.tell(stage)
    expect(said(ask({ _tag: 'NextStages', name: 'a 1' }))).toEqual([[catchingUp(n5, 1), catchingUp(n4, 2)]])
    const last = ask({ _tag: 'NextStages', name: 'a 1' })
    stories[0]!.tell({ _tag: 'Committed', index: logIndex(9), configuration: votersOnly([n4]) })
    expect(said(last)).toEqual([[{ _tag: 'Committed', index: 9, joint: false, members: [{ id: 'n4', incarnation: null, votes: true }] }]])
  })

  it('does not know the outcome of a change that it has forgotten', () => {
    const { ask, said } = asked()
    for (let i = 0; i <= 16; i++) ask(change(`a ${i}`))
    expect(said(ask({ _tag: 'NextStages', name: 'a 0' }))).toEqual([[{ _tag: 'Indeterminate', index: null }]])
    expect(said(ask({ _tag: 'NextStages', name: 'a 1' }))).toEqual([])
  })

  it('looks at the rights itself, as for a transfer', () => {
    const { stories, transfers, ask, said } = asked({ isEnabled: true })
    const user = { name: key('ada'), authRevision: 1 }
    const refused = { _tag: 'AuthRefused', reason: 'UserNotFound' }
    expect(said(ask(change('a 1', user)))).toEqual([[refused]])
    expect(said(ask({ _tag: 'Transfer', user, to: null }))).toEqual([refused])
    expect([stories, transfers]).toEqual([[], []])
  })
})

it('a transfer is answered with its end', () => {
  const { transfers, ask, said } = asked()
  const answer = ask({ _tag: 'Transfer', user: null, to: 'n4' })
  transfers[0]!.tell({ _tag: 'Started', to: n4 })
  expect(answer.values).toEqual([])
  transfers[0]!.tell({ _tag: 'Transferred', leader: n4, term: term(2) })
  expect(said(answer)).toEqual([{ _tag: 'Transferred', leader: 'n4', term: 2 }])
})

it('bytes that are no question get no answer', async () => {
  const { answer } = asked()
  const none: Observable<unknown> = answer(Uint8Array.of(99))
  expect(await firstValueFrom(none, { defaultValue: 'none' })).toBe('none')
  const cut = encodeQuestion(change('a 1')).slice(0, -1)
  expect(decodeQuestion(cut)).toMatchObject({ _tag: 'Left' })
  expect(decodeJson(Uint8Array.of(123))).toBeUndefined()
})
