import { filter, map, merge, type Observable } from 'rxjs'
import type { Raft } from './createRaft.js'

/**
 * The server of `servers` that leads, each time there is a new one. Two servers may claim to lead for a moment: an old
 * leader that was cut off and does not know it yet, and the one elected since.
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
