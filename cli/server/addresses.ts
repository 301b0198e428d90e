import { combineLatest, defer, EMPTY, ignoreElements, type Observable, repeat, switchMap } from 'rxjs'
import { membersOf } from '../../src/raft/state/configuration.js'
import type { Raft } from '../../streams/server/contract/raftServer.js'
import { asMember, type Peer } from '../config/peer.js'

/** A change may come too early: before the leader has committed an entry, or during another change. */
const again = { count: 60, delay: 1_000 }

/**
 * The leader of a cluster that the first release made writes the addresses of its `peers` into the configuration, which
 * has none. So servers that are added later find the others. It never replaces an address.
 */
export const writingAddresses = (
  raft: Pick<Raft, 'id' | 'leader$' | 'configuration$' | 'changeMembership'>,
  peers: ReadonlyArray<Peer>,
): Observable<never> =>
  combineLatest([raft.leader$, raft.configuration$]).pipe(
    switchMap(([leader, configuration]) => {
      if (leader !== raft.id) return EMPTY
      const unknown = membersOf(configuration).filter((member) => member.peerAddress === undefined && member.clientAddress === undefined)
      const move = peers.filter(({ id }) => unknown.some((member) => member.id === id)).map(asMember)
      return move.length === 0 ? EMPTY : defer(() => raft.changeMembership({ move }).progress$).pipe(repeat(again))
    }),
    ignoreElements(),
  )
