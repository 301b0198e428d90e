import { expect, it } from '@jest/globals'
import { tell } from '../../../src/raft/beside/protocol.js'
import { type SnapshotRequestEvent, snapshotRequestProtocol } from '../../../src/raft/beside/snapshotRequests.js'
import { logIndex } from '../../../src/raft/ids.js'
import { logFrom } from '../../../src/raft/state/chunkedLog.js'
import type { Server } from '../../../src/raft/state/server.js'
import { after, appendEntries, follower, leader, n2, received } from '../servers.js'
import { from, play } from './cases.js'

const following = after(follower({ log: [1, 1] }), received(appendEntries({ term: 1 })))
const leading = { ...leader(), log: logFrom({ ...leader().log.base, index: logIndex(5) }, []) }
const stuck: SnapshotRequestEvent = { _tag: 'MachineStuck' }
const restored: SnapshotRequestEvent = { _tag: 'MachineRestored' }
const due: SnapshotRequestEvent = { _tag: 'RequestDue' }
const wanted = (lastIndex: number): SnapshotRequestEvent => from(n2, { _tag: 'SnapshotWanted', lastIndex })
const take = [{ _tag: 'TakeSnapshot' }]

it.each<[string, Server, ReadonlyArray<SnapshotRequestEvent>, string, ReadonlyArray<object>]>([
  ['a stuck follower asks its leader', following, [stuck, due], 'Waiting', [tell(n2, { _tag: 'SnapshotWanted', lastIndex: 2 })]],
  ['if it knows one', follower(), [stuck, due], 'Waiting', []],
  ['until it is restored', following, [stuck, restored, due], 'Idle', []],
  ['a leader does not ask itself', leading, [stuck, due], 'Waiting', []],
  ['a leader takes a snapshot beyond the log of the follower', leading, [wanted(5)], 'Taking', take],
  ['unless it has one', leading, [wanted(4)], 'Idle', []],
  ['it takes one at a time', leading, [wanted(5), restored, wanted(5)], 'Taking', []],
  ['and then the next', leading, [wanted(5), { _tag: 'TakingEnded' }, wanted(5)], 'Taking', take],
  ['a follower takes none', following, [wanted(5)], 'Idle', []],
])('%s', (_, server, events, _tag, effects) => {
  expect(
    play(
      snapshotRequestProtocol,
      events.map((event) => [event, server]),
    ),
  ).toEqual([{ _tag }, effects])
})
