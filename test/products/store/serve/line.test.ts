import { describe, expect, it } from '@jest/globals'
import { VirtualScheduler } from '../../../../streams/base/time/heapScheduler.js'
import { Line, type WaitingPage } from '../../../../streams/products/store/serve/line.js'

const lineWithPages = () => {
  const scheduler = new VirtualScheduler()
  let events: string[] = []
  const line = new Line(scheduler, () => events.push('empty'))
  /** A page whose message needs this many time slices, each of this length. */
  const pageOf = (name: string, { slices = 1, sliceMs = 0, length = 1 } = {}): WaitingPage => {
    let left = slices
    const page = {
      prepare: (): number => {
        events.push(name)
        scheduler.moveTo(scheduler.now() + sliceMs)
        if (--left > 0) line.add(page, 'Urgent')
        return left > 0 ? 0 : length
      },
      pump: (): void => void (left === 0 && events.push(`${name}!`)),
    }
    return page
  }
  /** What each further action of the scheduler does. A name stands for a time slice, and `!` for sending. */
  const turns = (): ReadonlyArray<string> => {
    const all: string[] = []
    for (; scheduler.step(); events = []) all.push(events.join(' '))
    return all
  }
  return { line, pageOf, turns }
}

describe('the line of pages', () => {
  it('makes the messages of a turn in order, and then sends them in the same action', () => {
    const { line, pageOf, turns } = lineWithPages()
    const [a, b, c] = [pageOf('a'), pageOf('b'), pageOf('c')]
    for (const page of [a, b, c, a]) line.add(page, 'Ordinary')
    line.delete(b)
    expect([line.has(a), line.has(b)]).toEqual([true, false])
    expect(turns()).toEqual(['a c a! c! empty'])
    line.add(b, 'Ordinary')
    expect(turns()).toEqual(['b b! empty'])
  })

  it('serves 16 pages in a turn', () => {
    const { line, pageOf, turns } = lineWithPages()
    for (let n = 0; n < 40; n++) line.add(pageOf('page'), 'Ordinary')
    expect(turns().map((turn) => turn.split('!').length - 1)).toEqual([16, 16, 8])
  })

  it('ends a turn after two milliseconds', () => {
    const { line, pageOf, turns } = lineWithPages()
    line.add(pageOf('slow', { sliceMs: 20 }), 'Ordinary')
    for (const name of 'abc') line.add(pageOf(name, { sliceMs: 1 }), 'Ordinary')
    expect(turns()).toEqual(['slow slow!', 'a b a! b!', 'c c! empty'])
  })

  it('ends a turn with a long message, which is slow to send even if it was quick to make', () => {
    const { line, pageOf, turns } = lineWithPages()
    for (const name of 'aBCd') line.add(pageOf(name, { length: name < 'a' ? 2_500_000 : 100 }), 'Ordinary')
    expect(turns()).toEqual(['a B a! B!', 'C C!', 'd d! empty'])
  })

  it('alternates between long messages and the other pages', () => {
    const { line, pageOf, turns } = lineWithPages()
    for (const name of 'AB') line.add(pageOf(name, { slices: 2, sliceMs: 2 }), 'Urgent')
    for (const name of 'abc') line.add(pageOf(name, { sliceMs: 2 }), 'Ordinary')
    expect(turns()).toEqual(['A', 'a a!', 'B', 'b b!', 'A A!', 'c c!', 'B B! empty'])
  })

  it('serves a page that becomes urgent first, and once', () => {
    const { line, pageOf, turns } = lineWithPages()
    const [a, b] = [pageOf('a'), pageOf('b')]
    line.add(a, 'Ordinary')
    for (const lane of ['Ordinary', 'Urgent', 'Ordinary'] as const) line.add(b, lane)
    expect(turns()).toEqual(['b b!', 'a a! empty'])
  })
})
