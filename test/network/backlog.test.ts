import { expect, it } from '@jest/globals'
import type { Message } from '../../src/raft/messages.js'
import { Backlog } from '../../streams/network/backlog.js'

/** The times of the signs of life, if something arrives every 10 ms. */
const signsWithin = (ms: number, arrive: (backlog: Backlog) => boolean) => {
  let now = 0
  const backlog = new Backlog({ now: () => now })
  const signs = []
  for (; now < ms; now += 10) if (arrive(backlog)) signs.push(now)
  return signs
}
const whole = (_tag: Message['_tag']) => (backlog: Backlog) => backlog.messageArrived({ _tag } as Message, 2_000)

it('a long message gives a sign of life every 50 ms, for a minute at most', () => {
  expect(signsWithin(120, (backlog) => backlog.partArrived(1e6))).toEqual([0, 50, 100])
  expect(signsWithin(70_000, (backlog) => backlog.partArrived(1e6)).at(-1)).toBe(60_000)
  expect(signsWithin(120, (backlog) => backlog.partArrived(2_000))).toEqual([])
})

it('short messages give signs of life only as a burst of requests without a heartbeat or an answer to one', () => {
  expect(signsWithin(120, whole('Propose'))).toEqual([40, 90])
  expect(signsWithin(120, whole('Answer'))).toEqual([])
  expect(signsWithin(120, (backlog) => whole('Propose')(backlog) || whole('AppendEntriesReply')(backlog))).toEqual([])
})

it('long answers that fill the link give signs of life, and refused reads do not renew their minute', () => {
  const signs = signsWithin(70_000, (backlog) => whole('Answer')(backlog) || whole('ReadIndexReply')(backlog) || backlog.partArrived(1e4))
  expect([...signs.slice(0, 3), signs.at(-1)]).toEqual([0, 50, 100, 60_000])
})

it('questions about reads do not hide a burst of requests, because a leader does not count them for its quorum', () => {
  expect(signsWithin(120, (backlog) => whole('ReadIndex')(backlog) || whole('Propose')(backlog))).toEqual([40, 90])
})
