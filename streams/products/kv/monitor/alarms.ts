import { distinctUntilChanged, map, merge, mergeMap, type Observable, type SchedulerLike, skipWhile, takeUntil } from 'rxjs'
import type { HashAlarm } from '../../service/hashCheck/alarm.js'
import { eachServer } from '../shards/health.js'
import type { ShardedServer } from '../shards/shardedServer.js'
import type { KvServer } from '../server/kvServer.js'
import type { Happened } from '../dashboard/event.js'
import { happenings } from './serverEvents.js'

/** The alarms of the cluster as events, as this server learns of them. `now` is the wall clock. */
export const alarmEvents = (
  { id: server, store$, hashAlarm$ }: Pick<KvServer, 'id' | 'store$' | 'hashAlarm$'>,
  now: () => number,
): Observable<Happened> =>
  merge(
    store$.pipe(
      map(({ alarms }) => alarms.join(', ')),
      distinctUntilChanged(),
      skipWhile((servers) => servers === ''),
      map((servers): Happened => {
        const happened = { _tag: 'Happened', at: now(), server } as const
        return servers === ''
          ? { ...happened, severity: 'Good', text: 'every disk has room again: writes are taken' }
          : { ...happened, severity: 'Bad', text: `the disk is nearly full at ${servers}: only deletes are taken until there is room` }
      }),
    ),
    hashEvents(server, hashAlarm$, '', now),
  )

/** The events of all replicas on a machine of a sharded store, each with its group, and the hash alarms of its map. */
export const eventsOfGroups = (machine: ShardedServer, now: () => number, scheduler?: SchedulerLike): Observable<Happened> => {
  const bad = (text: string): Happened => ({ _tag: 'Happened', at: now(), server: machine.id, severity: 'Bad', text })
  const eventsOf = (server: KvServer): Observable<Happened> =>
    merge(
      merge(happenings(server.raft, now, scheduler), alarmEvents(server, now)).pipe(takeUntil(server.raft.stopped$)),
      server.raft.stopped$.pipe(mergeMap((reason) => ('message' in reason ? [bad(`stopped: ${reason.message}`)] : []))),
    ).pipe(map((happened) => ({ ...happened, text: `group ${server.group}: ${happened.text}` })))
  return merge(
    hashEvents(machine.id, machine.mapAlarm$, ' of the map', now),
    machine.trouble$.pipe(map(bad)),
    eachServer(machine).pipe(mergeMap(eventsOf)),
  )
}

const hashEvents = (server: string, alarm$: Observable<HashAlarm | null>, ofWhat: string, now: () => number): Observable<Happened> =>
  alarm$.pipe(
    skipWhile((alarm) => alarm === null),
    map((alarm): Happened => {
      const happened = { _tag: 'Happened', at: now(), server } as const
      return alarm === null
        ? { ...happened, severity: 'Good', text: `the hash alarm${ofWhat} has ended` }
        : { ...happened, severity: 'Bad', text: `hash alarm${ofWhat}: ${alarm.message}` }
    }),
  )
