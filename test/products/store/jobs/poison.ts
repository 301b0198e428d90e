import { map, NEVER, type Observable, timer } from 'rxjs'
import type { DueEvent, DueRun } from '../../../../streams/store.js'
import { ids, storeCluster } from '../cluster.js'
import { alarms, ofAlarms } from './alarms.js'
import { commandsOf } from '../../../given.js'

/** Due work that takes `workMs`. That of a row for which `isFatal` holds kills its replica, which is started again. */
export const poisoned = (isFatal: (run: DueRun<unknown>) => boolean, { seed = 1, workMs = 300 } = {}) => {
  const [runs, events, lines] = [[] as string[], [] as DueEvent[], [] as string[]]
  /** The indexes of the entries that note the run of a row. */
  const notes = new Set<number>()
  const cluster = storeCluster({ alarms }, { onTrouble: (line) => lines.push(line), snapshots: { everyEntries: 5 }, drainMs: 500 }, seed)
  const after = (ms: number): Observable<unknown> => timer(ms, cluster.scheduler)
  const kill = (id: string): void => {
    cluster.crash(id)
    after(100).subscribe(() => start(id))
  }
  const start = (id: string): void => {
    const work = (run: DueRun<unknown>) => {
      runs.push(`${run.id}${run.attempt}`)
      if (!isFatal(run)) return after(workMs).pipe(map(() => alarms.rung({ id: run.id, at: run.at })))
      after(1).subscribe(() => kill(id))
      return NEVER
    }
    const store = cluster.start(id)
    commandsOf(store.raft).subscribe(
      ({ index, command }) => /"NoteRun".*"row":"\d/.test(Buffer.from(command).toString()) && notes.add(index),
    )
    store.due('ring', { ...ofAlarms, work, concurrency: 4, pauseMs: { min: 10_000, max: 60_000 } }).subscribe((event) => events.push(event))
  }
  ids.forEach(start)
  cluster.run(2_000)
  return {
    ...cluster,
    runs,
    lines,
    kill,
    set: (times: Record<string, number>) => cluster.leader().dispatch(alarms.set(times)),
    remake: (id: string, at: number) => [alarms.deleted(id), alarms.set({ [id]: [at] })].map((one) => cluster.leader().dispatch(one)),
    ended: (tag: DueEvent['_tag']) => events.filter(({ _tag }) => _tag === tag).map(({ id }) => id),
    notes,
  }
}
