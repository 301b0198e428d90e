import { filter, firstValueFrom, mergeMap } from 'rxjs'
import type { Client } from 'rxraft/kv'

/** Puts a job at the end of a queue. */
export const enqueue = async (client: Client, queue: string, job: string): Promise<void> => {
  const { revision } = await client.put(`${queue}/last`, '') // no other job gets this number
  await client.put(`${queue}/jobs/${String(revision).padStart(16, '0')}`, job)
}

/** Takes the first job, as soon as there is one. No other client gets it. */
export const dequeue = async (client: Client, queue: string): Promise<string> => {
  const jobs = `${queue}/jobs/`
  for (;;) {
    const { items, revision } = await client.range(jobs, { limit: 1 })
    const [first] = items
    if (!first) await firstValueFrom(client.watch(jobs, { fromRevision: revision + 1 }))
    else if ((await client.deleteIf(first.key, { revision: first.modRevision }))._tag === 'Deleted')
      return new TextDecoder().decode(first.value)
  }
}

/** Waits while there is a key `barrier`. To close it, put the key; to open it, delete the key. */
export const pass = async (client: Client, barrier: string): Promise<void> => {
  const { items, revision } = await client.range(barrier, { limit: 1 })
  if (items[0]?.key !== barrier) return
  const deleted = client.watch(barrier, { fromRevision: revision + 1 }).pipe(
    mergeMap(({ events }) => events),
    filter((event) => event._tag === 'Delete' && event.key === barrier),
  )
  await firstValueFrom(deleted)
}
