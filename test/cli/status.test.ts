import { describe, expect, it } from '@jest/globals'
import { either } from 'fp-ts'
import { type Asked, statusTable, withoutLeader } from '../../cli/client/status.js'

const asked = (port: number, id: string, role: string, commitIndex: number, alarms: ReadonlyArray<string> = []): Asked => {
  const status = { id, role, term: 12, leader: 'n1', commitIndex, lastApplied: commitIndex, revision: commitIndex - 3, keys: 7, alarms }
  return { endpoint: `http://127.0.0.1:${port}`, answer: either.right({ status, body: status }) }
}

describe('the table of `rxraft status`', () => {
  it('has a line for each server, also for one that does not answer', () => {
    const silent: Asked = {
      endpoint: 'http://127.0.0.1:7403',
      answer: either.left({ tag: 'Unavailable', message: 'connect ECONNREFUSED 127.0.0.1:7403' }),
    }
    expect(statusTable([asked(7401, 'n1', 'Leader', 1_274_139), asked(7402, 'n2', 'Follower', 9), silent])).toBe(
      [
        'ENDPOINT        SERVER  ROLE      TERM  LEADER     COMMIT    APPLIED   REVISION  KEYS\n',
        '127.0.0.1:7401  n1      leader      12  n1      1,274,139  1,274,139  1,274,136     7\n',
        '127.0.0.1:7402  n2      follower    12  n1              9          9          6     7\n',
        '127.0.0.1:7403  connect ECONNREFUSED 127.0.0.1:7403\n',
      ].join(''),
    )
  })

  it('ends with a line if a disk is nearly full, as the newest store says', () => {
    const alarmed = (commitIndex: number, alarms: ReadonlyArray<string>) => asked(7401, 'n1', 'Leader', commitIndex, alarms)
    const lines = (...all: ReadonlyArray<Asked>) =>
      statusTable(all)
        .split('\n')
        .slice(all.length + 1)
    expect(lines(alarmed(5, ['n2']), alarmed(9, []))).toEqual([''])
    expect(lines(alarmed(9, ['n1', 'n2']), alarmed(5, []))).toEqual([
      'The disk is nearly full at n1, n2. Only deletes are taken until there is room.',
      '',
    ])
  })
})

describe('without a leader, `rxraft status` says', () => {
  const n1 = asked(7401, 'n1', 'PreCandidate', 5)
  const needing = (neededVotes: ReadonlyArray<string>): Asked =>
    either.isLeft(n1.answer)
      ? n1
      : { ...n1, answer: either.right({ ...n1.answer.right, status: { ...n1.answer.right.status, neededVotes } }) }

  it.each([
    {
      why: 'which servers the first election waits for',
      needed: ['n1', 'n2', 'n3'],
      says: /needs every server: start n2 and n3\. .*--lost NAME/,
    },
    { why: 'that they only need time', needed: ['n1'], says: /all of them run/ },
    { why: 'that they may wait for an operator', needed: ['n1'], says: /`rxraft found` or a restore/ },
    { why: 'later, that a majority is enough', needed: [], says: /check that a majority .* `rxraft recover --help`/ },
  ])('$why', ({ needed, says }) => expect(withoutLeader([needing(needed)])).toMatch(says))

  it('that servers which know no users yet do run', () => {
    const refusing: Asked = { endpoint: 'n2', answer: either.left({ tag: 'NoUsers', message: '' }) }
    expect(withoutLeader([needing(['n1', 'n2', 'n3']), refusing, refusing])).toMatch(/`rxraft found` or a restore/)
  })
})
