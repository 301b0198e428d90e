import { filter, map, merge, type Observable } from 'rxjs'
import type { Raft } from './createRaft.js'

/**
 * Emits the server that leads among `servers`, and then each new leader. For a moment two servers may claim to lead,
 * because a leader that is cut off learns late that it was replaced.
 *
 * @example
 * const leader = await firstValueFrom(leaderAmong(servers))
 */
export const leaderAmong = <C, R, Input = C, Server extends Pick<Raft, 'role$'> = Raft<C, R, Input>>(
  servers: ReadonlyArray<Server>,
): Observable<Server> =>
  merge(
    ...servers.map((server) =>
      server.role$.pipe(
        filter((role) => role === 'Leader'),
        map(() => server),
      ),
    ),
  )
