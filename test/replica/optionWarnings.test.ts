import { describe, expect, it } from '@jest/globals'
import { defaultHealing, nextRemedy } from '../../src/raft/autopilot/healing.js'
import type { Status } from '../../src/raft/autopilot/status.js'
import { nodeId } from '../../src/raft/ids.js'
import { votersOnly } from '../../src/raft/state/configuration.js'
import { type ReplicaOptions, resolvedReplica } from '../../streams/replica/options.js'
import { optionWarnings } from '../../streams/replica/optionWarnings.js'

const peersOf = (names: string): string => names.replace(/\w+/g, (name, at: number) => `${name}=127.0.0.1:${7_000 + at}`)

const warningsOf = (options: Partial<ReplicaOptions>): ReadonlyArray<string> =>
  optionWarnings(resolvedReplica({ id: 'n1', data: 'data', peers: peersOf('n1 n2 n3'), ...options }))

describe('the three founders that always vote', () => {
  it('are named at the start, if others stand first in `peers`', () => {
    expect(warningsOf({ id: 'n8', peers: peersOf('n8 n9 n10 n11 n12') })).toEqual([expect.stringContaining('are n10, n11 and n12')])
    expect(warningsOf({ peers: peersOf('n3 n1 n2 n5 n4') })).toEqual([])
  })

  it('are named by the leader, if the cluster cannot shrink because they are silent', () => {
    const ids = ['n10', 'n11', 'n12', 'n8', 'n9'].map(nodeId)
    const remedyWithout = (...silent: ReadonlyArray<string>) => {
      const contacts = ids.map((id) =>
        silent.includes(id)
          ? { id, silentMs: 6_000, answeringMs: null, isCaughtUp: false }
          : { id, silentMs: 0, answeringMs: 6_000, isCaughtUp: true },
      )
      const self = { id: nodeId('n10'), peers: ids, expelled: [], mayVote: true } as unknown as Status
      return nextRemedy({ self, configuration: votersOnly(ids), contacts, heard: [] }, defaultHealing)
    }
    expect(remedyWithout('n11', 'n12')).toMatchObject({ _tag: 'Waiting', message: expect.stringContaining('from n11 and n12.') })
    expect(remedyWithout('n9', 'n12')).toMatchObject({ _tag: 'Demoted', change: { demote: ['n9'] } })
    expect(remedyWithout()).toBeNull()
  })
})
