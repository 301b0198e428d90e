import { describe, expect, it } from '@jest/globals'
import { ServerChoice } from '../../../../streams/products/kv/client/serverChoice.js'

/** A client that asks `a` first. Without random numbers, a pause has half of its greatest length. */
const choosing = () => new ServerChoice(['a', 'b', 'c'], { backoffMs: { min: 20, max: 100 }, random: () => 0 })
const hint = (leader: string | null) => ({ _tag: 'DoesNotLead', leader, why: '' }) as const

describe('the server that a client asks', () => {
  it('is the one that the others take for the leader, at once', () => {
    const choice = choosing()
    expect([choice.report('a', hint('c')), choice.target]).toEqual([0, 'c'])
    expect([choice.report('c', { _tag: 'Leads' }), choice.target]).toEqual([0, 'c'])
  })

  it('is the next one at once if one fails or knows no leader, and after a pause when all have', () => {
    const choice = choosing()
    expect([choice.report('a', { _tag: 'Fails', why: '' }), choice.target]).toEqual([0, 'b'])
    expect([choice.report('b', hint(null)), choice.target]).toEqual([0, 'c'])
    expect([choice.report('c', hint(null)), choice.target]).toEqual([10, 'a'])
    expect([choice.report('a', hint(null)), choice.target]).toEqual([0, 'b'])
    choice.answered()
    expect([choice.report('b', hint(null)), choice.target]).toEqual([0, 'c'])
  })

  it('is another one if servers send the client in a circle', () => {
    const choice = choosing()
    expect([choice.report('a', hint('b')), choice.report('b', hint('a')), choice.target]).toEqual([0, 0, 'c'])
    expect([choice.report('c', hint('b')), choice.target]).toEqual([10, 'b'])
  })

  it('is not the dead leader again, which the next one still names', () => {
    const choice = choosing()
    choice.report('a', { _tag: 'Fails', why: '' })
    expect([choice.report('b', hint('a')), choice.target]).toEqual([0, 'c'])
  })

  it('is an endpoint after a pause, if servers name new ones without end', () => {
    const choice = choosing()
    const pauses = Array.from({ length: 21 }, (_, i) => choice.report(choice.target, hint(`x${i}`)))
    expect([pauses.indexOf(10), choice.target]).toEqual([20, 'a'])
  })

  it('is asked soon after an election, and seldom if none ends', () => {
    const choice = new ServerChoice(['a', 'b', 'c', 'd', 'e'], { backoffMs: { min: 20, max: 1_000 }, random: () => 1 })
    const pauses = Array.from({ length: 150 }, () => choice.report(choice.target, hint(null))).filter((ms) => ms > 0)
    pauses.reduce((waitedMs, ms) => {
      expect(ms).toBeLessThanOrEqual(21 + waitedMs / 4)
      return waitedMs + ms
    }, 0)
    expect([pauses.length, pauses.at(-1)]).toEqual([30, 1_000])
  })

  it('is left alone twice as long each time that it is busy', () => {
    const choice = choosing()
    expect([1, 2, 3, 4].map(() => choice.report('a', { _tag: 'Busy', why: '' }))).toEqual([10, 20, 40, 50])
  })

  it('stays what it is if a server that is no longer asked reports something', () => {
    const choice = choosing()
    choice.report('a', hint('b'))
    expect([choice.report('a', hint('c')), choice.report('a', { _tag: 'Fails', why: '' }), choice.target]).toEqual([0, 0, 'b'])
  })
})
