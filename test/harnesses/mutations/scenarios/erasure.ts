import * as t from 'io-ts'
import { gunzipSync } from 'node:zlib'
import { EMPTY, of, type Subscription } from 'rxjs'
import { nodeId } from '../../../../src/raft/ids.js'
import { votersOnly } from '../../../../src/raft/state/configuration.js'
import { present } from '../../../../streams/base/rx/present.js'
import { archiving } from '../../../../streams/products/store/archive/archiving.js'
import { bootstrap } from '../../../../streams/storage/disk/bootstrap.js'
import { diskStorage } from '../../../../streams/storage/disk/diskStorage.js'
import { SimulatedDirectory } from '../../../../streams/storage/simulated/simulatedDirectory.js'
import { SimulatedFiles, simulatedPath } from '../../../../streams/storage/simulated/simulatedFiles.js'
import { answer, decline, slice, table } from '../../../../streams/store.js'
import { atOnce } from '../../../../streams/testing/simulate/decay.js'
import { internalsOfStore } from '../../../../streams/products/store/internals.js'
import { virtualSink } from '../../../products/store/archive/virtualSink.js'
import { ids, storeCluster } from '../../../products/store/cluster.js'
import { machinesOf } from '../../../products/store/machines.js'
import { findings, type Scenario } from './scenario.js'

export const marker = 'erase-me@example.org'

/** An address becomes a key, a field, an entry of an index, an answer, a reason and the message of an error. */
export const customers = slice({
  name: 'customers',
  initial: table<{ email: string }>().index('email'),
  reducers: (reducer) => ({
    signedUp: reducer(t.string, (rows, email) => {
      if (rows.has(email)) return decline(`${email} is taken`)
      rows.set(email, { email })
      return answer(email)
    }),
    failed: reducer(t.string, (_, email) => {
      throw new Error(`${email} has no account`)
    }),
    erased: reducer(t.string, (rows, email) => void rows.delete(email)),
  }),
})

/** A day is shortened to this time. The archive keeps one such day, and so it gets a base each day. */
const dayMs = 4_000

/** The writers hear nothing of each other, and their history never forks. */
const archiveOptions = {
  everyMs: Math.ceil(dayMs / 24),
  keepMs: dayMs,
  drainMs: 0,
  gossip: { heard$: EMPTY, tell: () => undefined },
  historyFile: { path: 'history', read: () => of(null), write: () => EMPTY },
}

const newDisk = (id: string) => {
  const directory = new SimulatedDirectory()
  const { fileSystem } = new SimulatedFiles(directory, false, atOnce)
  bootstrap(simulatedPath, { id, clusterId: 'c', configuration: votersOnly(ids.map(nodeId)) }, fileSystem).subscribe()
  const hasMarker = (name: string): boolean => {
    const file = directory.open(name, 'r')
    const bytes = Buffer.alloc(file.size)
    file.read(bytes, 0, file.size, 0)
    return bytes.includes(marker)
  }
  return { id, fileSystem, directory, copies: () => directory.list().filter(hasMarker) }
}

/**
 * Three replicas with an archive erase a customer, and every stored byte is searched for the address. By the seed,
 * the store is idle or busy, its sessions end or stay, and all replicas restart twice a day or never. For 40 days,
 * a reader resumes `changes()` each night, at one replica after another.
 */
export const erasure: Scenario = {
  name: 'erasure',
  checks: ['erased in time', 'replies are kept', 'an idle store rests', 'a nightly reader gets every command'],
  run: (seed) => {
    const { say, violations } = findings()
    const isBusy = seed % 4 >= 2
    const restarts = seed % 4 === 1 || seed % 4 === 2
    const sessionTtlMs = seed % 2 === 0 ? dayMs / 4 : 1_000 * dayMs
    const options = { forgetAfterMs: 21 * dayMs, sessionTtlMs, hashCheckMs: dayMs / 4 }
    const cluster = storeCluster({ customers }, options, seed)
    const { schedulerAt } = machinesOf(cluster)
    const { objects, context } = virtualSink()
    const disks = ids.map(newDisk)
    const startAll = (): void => {
      for (const { id, fileSystem } of disks) {
        const scheduler = schedulerAt(id)
        const storage = diskStorage(simulatedPath, { fileSystem, scheduler, growBytes: 4_096 })
        const store = cluster.make(id, { storage, scheduler })
        archiving({ ...context, ...archiveOptions, notice: context.warn }).attach(store, internalsOfStore(store))
        store.start()
      }
    }
    const reader: { after?: string; nights: number } = { nights: 0 }
    const readChanges = (): Subscription => {
      const night = reader.nights++
      return cluster
        .store(ids[night % ids.length]!)
        .changes({ after: reader.after })
        .subscribe(({ _tag, position }) => {
          if (_tag === 'State' && night > 0) say('a nightly reader gets every command', `it got the whole state in night ${night}`)
          reader.after = position
        })
    }
    /** The last index at the end of each half day. */
    const lastIndexes: number[] = []
    const checkAgeOfLogs = (): void => {
      const logs = ids.map((id) => present(cluster.store(id).raft.state$)!.log)
      if (logs.some(({ base }) => base.index < (lastIndexes.at(-12) ?? 0))) say('erased in time', 'a log has an entry that is six days old')
      lastIndexes.push(logs[0]!.lastIndex)
    }
    const live = (days: number): void => {
      for (let half = 0; half < 2 * days; half++) {
        if (isBusy) cluster.store('n3').dispatch(customers.signedUp(`${cluster.scheduler.now()}@example.org`))
        const reading = isBusy && half % 2 === 0 ? readChanges() : null
        cluster.run(dayMs / 2)
        reading?.unsubscribe()
        if (isBusy) checkAgeOfLogs()
        if (!restarts) continue
        ids.forEach(cluster.crash)
        startAll()
      }
    }
    const objectNames = (): ReadonlyArray<string> => objects.list('', '').map(({ name }) => name)
    const allNames = (): string => [objectNames(), ...disks.map(({ directory }) => directory.list())].join()
    const onDisks = (): string => disks.flatMap(({ copies }) => copies()).join()
    const inArchive = (): string =>
      objectNames()
        .filter((name) => name.endsWith('.gz') && gunzipSync(objects.get(name)).includes(marker))
        .join()

    startAll()
    const { signedUp, failed } = customers
    for (const make of [signedUp, signedUp, failed]) cluster.store('n1').dispatch(make(marker))
    cluster.run(dayMs / 2)
    cluster.store('n2').dispatch(customers.erased(marker))
    live(20)
    if (onDisks() === '' || inArchive() === '') say('replies are kept', 'the replies are gone after 20 days')
    live(7)
    if (onDisks() !== '') say('erased in time', `after 27 days the address is in ${onDisks()}`)
    if (inArchive() !== '') say('erased in time', `after 27 days the address is in ${inArchive()}`)
    const atRest = allNames()
    live(13)
    if (!isBusy && allNames() !== atRest) say('an idle store rests', `${atRest} became ${allNames()}`)
    return violations()
  },
}
