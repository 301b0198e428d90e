import { expect, it } from '@jest/globals'
import { tell } from '../../../src/raft/beside/protocol.js'
import { type RemovalEvent, removalProtocol } from '../../../src/raft/beside/removal.js'
import { logIndex, type NodeId, term } from '../../../src/raft/ids.js'
import { logFrom } from '../../../src/raft/state/chunkedLog.js'
import { votersOnly } from '../../../src/raft/state/configuration.js'
import type { Server } from '../../../src/raft/state/server.js'
import { follower, leader, n1, n2, n3, n4 } from '../servers.js'
import { from, type Happening, play } from './cases.js'

/** The server with a configuration at index 5. */
const withVoters = (server: Server, voters: ReadonlyArray<NodeId>, commit = 5): Server => ({
  ...server,
  commitIndex: logIndex(commit),
  log: logFrom({ index: logIndex(5), term: term(1), configuration: votersOnly(voters) }, []),
})

const member = withVoters(follower(), [n1, n2, n3])
const moved = (server: Server): Happening<RemovalEvent> => [{ _tag: 'Moved' }, server]
const contacted = (by: NodeId, server: Server): Happening<RemovalEvent> => [{ _tag: 'Contacted', by }, server]
const told = (commitIndex: number, server = member): Happening<RemovalEvent> => [from(n4, { _tag: 'Removed', commitIndex }), server]
const notice = (to: NodeId) => [tell(to, { _tag: 'Removed', commitIndex: 5 })]
const report = [{ _tag: 'ReportRemoval', from: n4 }]
const withoutN3 = withVoters(leader(), [n1, n2])

it.each<[string, ReadonlyArray<Happening<RemovalEvent>>, ReadonlyArray<object>]>([
  ['the leader tells a server whose removal is committed', [moved(leader()), moved(withoutN3)], notice(n3)],
  ['but only once', [moved(leader()), moved(withoutN3), moved(withoutN3)], []],
  ['and not before the commit', [moved(leader()), moved(withVoters(leader(), [n1, n2], 4))], []],
  ['it does not tell itself', [moved(leader()), moved(withVoters(leader(), [n2, n3]))], []],
  ['a follower tells no server by itself', [moved(follower()), moved(withVoters(follower(), [n1, n2]))], []],
  ['any member tells a stranger that makes contact', [contacted(n4, member)], notice(n4)],
  ['but not a member', [contacted(n2, member)], []],
  ['and not before its first commit', [contacted(n4, follower())], []],
  ['a member reports the notice', [told(5)], report],
  ['once for each configuration', [told(5), told(6)], []],
  ['and again after it was added again', [told(5), told(6, withVoters(follower(), [n1, n2]))], report],
  ['it ignores a sender that is behind', [told(4)], []],
  ['a server that has not joined ignores the notice', [told(5, follower())], []],
  ['a server that knows of its removal ignores the notice', [told(5, withVoters(follower(), [n2, n3]))], []],
])('%s', (_, happenings, effects) => {
  expect(play(removalProtocol, happenings)[1]).toEqual(effects)
})
