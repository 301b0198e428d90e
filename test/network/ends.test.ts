import { describe, expect, it } from '@jest/globals'
import { nodeId } from '../../src/raft/ids.js'
import type { Run } from '../../src/raft/state/runs.js'
import { Ends } from '../../streams/network/ends.js'

const n2 = nodeId('n2')
const run = (number: number): Run => ({ number, nonce: `${number}`.padStart(32, '0'), found: 0, written: 0 })

const watched = () => {
  const told: unknown[] = []
  const ends = new Ends((peer) => told.push(peer))
  return { ends, told }
}

describe('the process of a peer has ended', () => {
  it('if no connection is open, and after that a call is refused', () => {
    const { ends, told } = watched()
    const [answered, called] = [ends.answered(n2, run(1)), ends.called(n2, run(1))]
    ends.refused(n2)
    answered()
    ends.refused(n2)
    called()
    expect(told).toEqual([])
    ends.refused(n2)
    ends.refused(n2)
    expect(told).toEqual([n2])
  })

  it('if a later run answers at its address, as soon as the connections of the earlier one have closed', () => {
    const { ends, told } = watched()
    const called = ends.called(n2, run(1))
    ends.called(n2, run(2))
    expect(told).toEqual([])
    ends.answered(n2, run(2))
    expect(told).toEqual([])
    called()
    expect(told).toEqual([n2])
  })

  it('not if the same run answers again after its connections broke', () => {
    const { ends, told } = watched()
    for (let times = 0; times < 3; times++) for (const closed of [ends.answered(n2, run(1)), ends.called(n2, null)]) closed()
    expect(told).toEqual([])
  })
})
