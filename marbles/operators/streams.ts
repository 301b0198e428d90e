import { endWith, map, mergeMap, NEVER, type Observable, takeUntil } from 'rxjs'
import type { Effect } from '../../src/raft/effect.js'
import type { RaftEvent } from '../../src/raft/event.js'
import { nodeId, term } from '../../src/raft/ids.js'
import { Follower, Leader, type Role } from '../../src/raft/state/role.js'
import type { Server } from '../../src/raft/state/server.js'
import { ofTag } from '../../streams/loop/ofTag.js'
import { eachEntry } from '../../streams/base/rx/eachEntry.js'
import { IterableObservable } from '../../streams/base/rx/iterable.js'
import type { Raft } from '../../streams/server/createRaft.js'
import { leaderAmong } from '../../streams/server/leaderAmong.js'
import { duringLead } from '../../streams/server/life/whileLeading.js'
import { outbound } from '../../streams/network/outbound.js'
import { transfers } from '../../streams/sinks/transfer.js'
import type { Operators } from '../../streams/testing/scenario/check.js'
import { message, persist, send } from '../effects.js'
import { newServer } from '../servers.js'

const armed: Effect = { _tag: 'ArmElectionTimer', generation: 1 }
const paced: Effect = { _tag: 'ArmHeartbeat', generation: 1 }

const [n2, n3] = [nodeId('n2'), nodeId('n3')]
const leads = { ...newServer('n1', ['n1', 'n2', 'n3']), role: new Leader(), currentTerm: term(1) }
const follows = (leader: typeof n2 | null): Server => ({ ...leads, role: new Follower(leader), currentTerm: term(2) })
const requested = (request: number): RaftEvent => ({ _tag: 'TransferRequested', request, to: n2 })

/** Operators that let values pass, choose among streams, or report progress. */
export const streams: Operators = {
  ofTag: {
    values: { a: armed, m: paced, p: persist(7), s: send(1) },
    run: ({ hot, text }) => ({ passed: hot<Effect>('effects').pipe(ofTag(...(text('tags')!.split(' ') as Effect['_tag'][]))) }),
  },
  outbound: {
    values: { m: send(1), n: send(2), w: send(3, 7), M: message(1), N: message(2), p: persist(7), x: armed },
    run: ({ hot }) => ({ messages: hot<Effect>('effects').pipe(outbound()) }),
  },
  eachEntry: {
    values: {
      0: new Map(),
      a: new Map([['a', 1]]),
      b: new Map(Object.entries({ a: 1, b: 2 })),
      c: new Map(Object.entries({ a: 1, b: 3 })),
    },
    run: ({ hot, cold, text }) => {
      const streams = [1, 2, 3].map((n) => (text(`stream ${n}`) === undefined ? NEVER : cold<string>(`stream ${n}`)))
      const same = (a: number, b: number): boolean => a === b
      return { merged: hot<ReadonlyMap<string, number>>('maps').pipe(eachEntry(same, (_, n) => streams[n - 1]!)) }
    },
  },
  leaderAmong: {
    values: { f: 'Follower', c: 'Candidate', l: 'Leader' },
    run: ({ hot, text }) => {
      /** The part of a server that `leaderAmong` uses. */
      const server = (id: string, role$: Observable<Role['_tag']>): Raft => ({ id, role$: new IterableObservable(role$) }) as Raft
      const names = ['n1', 'n2'].filter((name) => text(name) !== undefined)
      return { leader: leaderAmong(names.map((name) => server(name, hot<Role['_tag']>(name)))).pipe(map(({ id }) => id.slice(1))) }
    },
  },
  whileLeading: {
    values: { f: 'Follower', c: 'Candidate', L: 'Leader' },
    run: ({ hot, cold }) => ({ result: duringLead(hot<Role['_tag']>('role$'), cold('work$')) }),
  },
  transfers: {
    values: {
      ...{ l: leads, f: follows(null), n: follows(n2), o: follows(n3) },
      ...{ r: requested(1), q: requested(2) },
      s: { _tag: 'TransferStarted', request: 1, to: n2 },
      x: { _tag: 'TransferRefused', request: 1, refusal: { _tag: 'NoAnswer', to: n2 } },
      y: { _tag: 'TransferRefused', request: 2, refusal: { _tag: 'Transferring', to: n2 } },
      u: { _tag: 'TransferTimedOut', request: 1, to: n2 },
      S: { _tag: 'Started', to: n2 },
      T: { _tag: 'Transferred', leader: n2, term: 2 },
      O: { _tag: 'OtherLeader', leader: n3, term: 2 },
      U: { _tag: 'TimedOut', to: n2 },
      I: { _tag: 'Indeterminate' },
      X: { _tag: 'NoAnswer', to: n2 },
      Y: { _tag: 'Transferring', to: n2 },
      N: { _tag: 'NotLeader', leader: null },
    },
    run: ({ hot, text, scheduler }) => {
      const { sink, transfer } = transfers({ scheduler, newLeaderWithinMs: 5 })
      const asked$ = hot('asked') // It comes first in its millisecond.
      const stopped$ = text('stopped') === undefined ? NEVER : hot('stopped')
      return {
        events: sink(hot<Effect>('effects'), hot<Server>('state')).pipe(takeUntil(stopped$)),
        // A progress stream that ends is followed by `|`; the others go on.
        progress: asked$.pipe(mergeMap(() => transfer(n2).pipe(endWith('|')))),
      }
    },
  },
}
