import { EMPTY, exhaustMap, filter, map, type Observable, switchMap, take, timer } from 'rxjs'
import type { Raft } from '../../streams/server/contract/raftServer.js'
import { listMembers } from '../client/members.js'
import type { Settings } from '../config/settings.js'

/** A server that has heard no leader for so long asks the others, and then again and again. */
const silentMs = 5_000
const answerMs = 2_000

/**
 * Emits a sentence if the other servers do not count this one among the members. No leader calls such a server, so it
 * cannot know from its own log. `others` are the settings of a client that asks them.
 */
export const removal = ({ id, leader$ }: Pick<Raft, 'id' | 'leader$'>, others: Settings, afterMs = silentMs): Observable<string> =>
  leader$.pipe(
    switchMap((leader) => (leader === null ? timer(afterMs, afterMs) : EMPTY)),
    exhaustMap(() => listMembers({ settings: { ...others, timeoutMs: answerMs } })),
    filter(
      (listed) => listed._tag === 'Done' && !(listed.details['members'] as ReadonlyArray<{ id: string }>).some((one) => one.id === id),
    ),
    take(1),
    map(
      () =>
        `${id} is not a member of the cluster. If it was removed, stop it: its directory is of no use. If it is new, say \`rxraft member add\`.`,
    ),
  )
