import { describe, expect, it } from '@jest/globals'
import { maxMessages, RecordedRun } from '../../../streams/testing/picture/recorded.js'
import type { Span } from '../../../streams/testing/scenario/row.js'
import { simulate } from '../../../streams/testing/simulate.js'
import type { SimulateOptions } from '../../../streams/testing/simulate/options.js'
import type { TraceLine } from '../../../streams/testing/trace/line.js'
import { lineOf } from '../../../streams/testing/trace/lineOf.js'
import { lines } from '../trace/example.js'

const all = { fromMs: 0, untilMs: Number.POSITIVE_INFINITY }
const seen = (span: Span, trace: ReadonlyArray<TraceLine>): RecordedRun => {
  const run = new RecordedRun(span)
  for (const line of trace) run.see(line)
  return run
}
const simulated = (seed: number, options: SimulateOptions): ReadonlyArray<TraceLine> => {
  const lines: TraceLine[] = []
  simulate(seed, { ...options, inspect: (step, at) => lines.push(lineOf({ ...step, at })) })
  return lines
}
const { id: leader, at: ledFrom, after } = lines.find(({ actions }) => actions.includes('BecomeLeader'))!
const count = (picture: string, part: string): number => picture.split(part).length - 1

describe('the picture of a trace', () => {
  const election = { fromMs: 100, untilMs: ledFrom + 20 }

  it('shows the roles in its time, also those that began before', () => {
    const picture = seen(election, lines).draw('An election')
    expect(count(picture, '<rect class="Follower" x="52"')).toBe(3)
    expect(count(picture, '<rect class="Leader"')).toBe(1)
    expect(picture).toContain('>100 ms</text>')
  })

  it('says who leads to readers who cannot see it', () => {
    const description = `What n1, n2, n3 did from 100 to ${ledFrom + 20} ms. ${leader} leads in term ${after.currentTerm}, from ${ledFrom} ms on.`
    expect(seen(election, lines).draw('An election')).toContain(`<desc id="description">${description}</desc>`)
    const later = seen({ fromMs: ledFrom + 10, untilMs: ledFrom + 20 }, lines).draw('Later')
    expect(later).toContain(`${leader} leads in term ${after.currentTerm}, from ${ledFrom + 10} ms on.`)
  })

  it('shows a message as lost only if it never arrives', () => {
    const own = (line: TraceLine): boolean => line.event._tag === 'Received' && line.id !== leader
    expect(seen(election, lines).draw('All arrive')).not.toContain(' lost" d=')
    const first = lines.find(own)!
    const without = lines.filter((line) => line !== first)
    expect(seen(election, without).draw('One is lost')).toContain('<path class="vote lost" d=')
  })

  it('shows what waits for the disk when it leaves', () => {
    const votes = seen(election, lines).messages
    const notWritten = lines.filter(({ event }) => event._tag !== 'Persisted')
    expect(seen(election, notWritten).messages).toBeLessThan(votes)
  })
})

describe('the picture of a simulation', () => {
  const crashes = simulated(3, { servers: 3, forMs: 8_000, faults: { crash: 1 } })
  const names = new Set<string>()
  const again = crashes.find(({ id, event }) => event._tag === 'Started' && names.size === names.add(id).size)!
  const lastAt = crashes.findLast(({ id, at }) => id === again.id && at < again.at)!.at

  it('shows that a server crashed, and the index up to which commands are applied', () => {
    const picture = seen({ fromMs: lastAt - 300, untilMs: lastAt + 50 }, crashes).draw('A crash')
    expect(count(picture, '>crashed</text>')).toBe(1)
    expect(picture).toMatch(/class="pill".*\n<text .*>\d+<\/text>/)
  })

  it('is refused if it has too many messages: `part` is the part that fits', () => {
    const whole = seen(all, crashes)
    expect(whole.messages).toBeGreaterThan(maxMessages)
    expect(whole.part(false).fromMs).toBe(0)
    expect(whole.part(true).untilMs).toBe(whole.span.untilMs)
    for (const isLast of [false, true]) {
      const part = seen(whole.part(isLast), crashes)
      expect(part.part(isLast)).toEqual(part.span)
      expect(part.messages).toBeGreaterThan(maxMessages / 2)
    }
  })
})
