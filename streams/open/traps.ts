import { filter, map, merge, type Observable, of, take } from 'rxjs'
import type { ReplicaEvent } from '../../src/raft/autopilot/events.js'
import { anchorsAmong } from '../../src/raft/autopilot/healing.js'
import { namesText } from '../../src/raft/autopilot/status.js'
import type { TunedReplica } from './options.js'

/** Warnings about options that work today, and can cost the data or the majority later. Each comes once. */
export const trapsIn = (
  options: Pick<TunedReplica, 'id' | 'peers' | 'mayFound' | 'heals'>,
  event$: Observable<ReplicaEvent>,
): Observable<string> => {
  const { id, peers, mayFound, heals } = options
  const names = [...peers.keys()]
  const anchors = anchorsAmong(names)
  const isOutOfOrder = names.slice(0, 3).some((name) => !anchors.includes(name))
  const order = `The first three names of \`peers\` in alphabetical order are ${namesText(anchors)}, and not those that stand first. They always vote: keep them when you shrink the cluster.`
  const founding$ = event$.pipe(
    filter(({ _tag }) => _tag === 'Leader' && mayFound && peers.has(id)),
    take(1),
    map(() => mayFoundAgain),
  )
  return isOutOfOrder && heals !== false ? merge(of(order), founding$) : founding$
}

const mayFoundAgain =
  'The cluster exists, and this replica may still found another. If all founders lose their volumes, they begin an EMPTY cluster: set `mayFound: false` (--no-may-found) now.'
