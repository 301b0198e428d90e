import { interval, map, type Observable, type SchedulerLike } from 'rxjs'
import type { Server } from '../../../../src/raft/state/server.js'
import { present } from '../../../base/rx/present.js'

export interface SilenceOptions {
  readonly raft: { readonly state$: Observable<Server> }
  readonly afterMs: number
  /** True for a follower that the former leader found silent. It stays so until it answers. */
  readonly wasSilent?: (id: string) => boolean
  readonly scheduler: SchedulerLike
}

/** How often a follower is looked at before it counts as silent. */
const looks = 10

/**
 * The followers of a leader, after each look: true for one that has not answered since the last ten looks. Looks are
 * counted, and not time. So a leader that slept itself, and finds that everything was long ago, does not take that for
 * the silence of the others.
 *
 *   answers    a---a---------------a
 *   looks      -·-·-·-·-·-·-·-·-·-·-·-·
 *   silent     fffffffffffffffffttttff     with five looks
 */
export const silence = ({
  raft,
  afterMs,
  wasSilent = () => false,
  scheduler,
}: SilenceOptions): Observable<ReadonlyMap<string, boolean>> => {
  let seen = new Map<string, { readonly heardAt: number; readonly count: number }>()
  return interval(Math.ceil(afterMs / looks), scheduler).pipe(
    map(() => {
      const role = present(raft.state$)?.role
      const followers = role?._tag === 'Leader' ? role.followers : []
      seen = new Map(
        followers.map(({ id, heardAt }) => {
          const last = seen.get(id)
          if (last === undefined) return [id, { heardAt, count: wasSilent(id) ? looks : 0 }]
          return [id, { heardAt, count: last.heardAt === heardAt ? last.count + 1 : 0 }]
        }),
      )
      return new Map(Array.from(seen, ([id, { count }]) => [id, count >= looks]))
    }),
  )
}
