import { distinctUntilChanged, from, map, merge, mergeMap, type Observable, pairwise, skipWhile, startWith } from 'rxjs'
import type { HashAlarm } from '../../kv/hashCheck/alarm.js'
import type { ShardedServer } from '../../shards/shardedServer.js'
import type { KvServer } from '../../kv/server/kvServer.js'
import type { Happened } from '../../kv/dashboard/event.js'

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
          ? { ...happened, mood: 'Good', text: 'every disk has room again: writes are taken' }
          : { ...happened, mood: 'Bad', text: `the disk is nearly full at ${servers}: only deletes are taken until there is room` }
      }),
    ),
    hashEvents(server, hashAlarm$, '', now),
  )

/** The hash alarms of all groups on a machine of a sharded store, and of its map. */
export const hashEventsOfGroups = ({ id, servers$, mapAlarm$ }: ShardedServer, now: () => number): Observable<Happened> =>
  merge(
    hashEvents(id, mapAlarm$, ' of the map', now),
    servers$.pipe(
      map((servers) => [...servers.values()]),
      startWith<ReadonlyArray<KvServer>>([]),
      pairwise(),
      mergeMap(([before, servers]) => from(servers.filter((server) => !before.includes(server)))),
      mergeMap(({ hashAlarm$, group }) => hashEvents(id, hashAlarm$, ` of group ${group}`, now)),
    ),
  )

const hashEvents = (server: string, alarm$: Observable<HashAlarm | null>, ofWhat: string, now: () => number): Observable<Happened> =>
  alarm$.pipe(
    skipWhile((alarm) => alarm === null),
    map((alarm): Happened => {
      const happened = { _tag: 'Happened', at: now(), server } as const
      return alarm === null
        ? { ...happened, mood: 'Good', text: `the hash alarm${ofWhat} has ended` }
        : { ...happened, mood: 'Bad', text: `hash alarm${ofWhat}: ${alarm.message}` }
    }),
  )
