import { filter, map, type Observable, take } from 'rxjs'
import type { TcpNetwork } from '../../streams/network/tcp/tcpNetwork.js'

/**
 * For a server that was started without shards: emits a sentence if the others send it the messages of more groups. It
 * cannot take them, so `rxraft shards join` would wait for it in vain.
 */
export const withoutShards = (id: string, { metrics$ }: Pick<TcpNetwork, 'metrics$'>): Observable<string> =>
  metrics$.pipe(
    filter(({ peers }) => peers.some(({ unknownGroup }) => unknownGroup > 0)),
    take(1),
    map(() => `The other servers have shards, and ${id} cannot keep any: start it again with their --shards.`),
  )
