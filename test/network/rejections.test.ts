import { describe, expect, it } from '@jest/globals'
import type { Disbelief } from '../../src/raft/error.js'
import { nodeId, term } from '../../src/raft/ids.js'
import { rejections } from '../../streams/network/rejections.js'

describe('messages that the core ignored', () => {
  const reported = (): ((from: string, why: Disbelief, inTerm: number) => boolean) => {
    const rejectedOf = rejections()
    return (from, why, inTerm) => rejectedOf({ _tag: 'Ignored', from: nodeId(from), why }, term(inTerm)) !== null
  }

  it('from another data directory are reported once for a name in a term: it answers every heartbeat', () => {
    const tells = reported()
    expect(tells('n3', 'OtherIncarnation', 1)).toBe(true)
    for (let n = 0; n < 3; n++) expect(tells('n3', 'OtherIncarnation', 1)).toBe(false)
    expect(tells('n2', 'OtherIncarnation', 1)).toBe(true)
    expect(tells('n3', 'OtherIncarnation', 2)).toBe(true)
    expect(tells('n3', 'OtherIncarnation', 2)).toBe(false)
  })

  it('for another reason are reported each time', () => {
    const tells = reported()
    for (let n = 0; n < 2; n++) expect(tells('n3', 'AbsurdTerm', 1)).toBe(true)
    expect(tells('n3', 'OtherIncarnation', 1)).toBe(true)
  })

  it('say what to do', () => {
    expect(rejections()({ _tag: 'Ignored', from: nodeId('n3'), why: 'OtherIncarnation' }, term(1))).toEqual({
      _tag: 'Rejected',
      from: 'n3',
      kind: 'message',
      reason:
        'A message of n3 was ignored: the configuration names another data directory for it, and counts no vote and no acknowledgement of this one. ' +
        'Start it with its former data directory. If that is lost, admit the new one in its place: `rxraft member readmit NAME`.',
    })
  })
})
