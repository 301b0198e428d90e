import * as t from 'io-ts'
import { firstValueFrom, EMPTY, NEVER, VirtualTimeScheduler } from 'rxjs'
import { present } from '../../../../streams/base/rx/present.js'
import { openStoreOn } from '../../../../streams/products/store/open/openStore.js'
import { SimulatedDirectory } from '../../../../streams/storage/simulated/simulatedDirectory.js'
import { type DiskCall, type Fate, SimulatedFiles, simulatedPath } from '../../../../streams/storage/simulated/simulatedFiles.js'
import { slice, type Table, table } from '../../../../streams/store.js'
import { storeOf } from '../../../../streams/products/store/createStore.js'

export interface Note {
  owner: string
  text: string
}

export const notesWith = (initial: Table<Note>) =>
  slice({
    name: 'notes',
    initial: initial as ReturnType<typeof byOwner>,
    reducers: (reducer) => ({
      put: reducer(t.type({ id: t.string, owner: t.string, text: t.string }), (rows, { id, ...note }) => rows.set(id, note)),
      erased: reducer(t.string, (rows, id) => void rows.delete(id)),
    }),
  })

const byOwner = () => table<Note>().index('owner')

export const notes = notesWith(byOwner())

export const restartFile = 'restart.snapshot'

const port = { address: () => ({ host: 'localhost', port: 1 }), network: () => () => NEVER, probe: () => NEVER }

/** One machine in virtual time. Its disk outlasts its replicas, and each call to the disk takes a millisecond. */
export class Machine {
  readonly scheduler = Object.assign(new VirtualTimeScheduler(), { wallNow: (): number => 1.8e12 + this.scheduler.now() })
  readonly warnings: string[] = []
  /** Null leaves the call unanswered. */
  fateOf = (_call: DiskCall): Fate | null => 'done'

  /** No file with this in its name can be opened or removed. */
  hangsAt = '?'
  private isHalted = false

  constructor(public directory = new SimulatedDirectory()) {}

  /** From now on, whatever waits for the time is rejected. */
  halt() {
    this.isHalted = true
  }

  async runUntil(isDone: () => boolean) {
    const { scheduler } = this
    for (const end = scheduler.now() + 120_000; !isDone();) {
      if (this.isHalted || scheduler.now() > end) throw new Error(`It has not happened: ${String(isDone)}\n${this.warnings.join('\n')}`)
      scheduler.schedule(() => undefined, 5)
      scheduler.maxFrames = scheduler.now() + 5
      scheduler.flush()
      await Promise.resolve()
    }
  }

  run(ms: number) {
    const end = this.scheduler.now() + ms
    return this.runUntil(() => this.scheduler.now() >= end)
  }

  async settle<T>(promise: Promise<T>) {
    let isSettled = false
    void Promise.allSettled([promise]).then(() => (isSettled = true))
    await this.runUntil(() => isSettled)
    return promise
  }

  /** Opens a replica. `replayed` gets each command that it applies. */
  async open(options: object = {}, onCreated?: (store: ReturnType<typeof storeOf<{ notes: typeof notes }>>['store']) => void) {
    const { scheduler } = this
    const { fileSystem: files } = new SimulatedFiles(this.directory, true, (call) => {
      const fate = this.fateOf(call)
      if (fate !== null) scheduler.schedule(call.perform(fate).answer, 1)
    })
    const fileSystem: typeof files = {
      ...files,
      open: (path, ...rest) => (path.includes(this.hangsAt) ? undefined : files.open(path, ...rest)),
      unlink: (path, done) => (path.includes(this.hangsAt) ? undefined : files.unlink(path, done)),
    }
    const replayed: unknown[] = []
    const watchedStore: typeof storeOf<{ notes: typeof notes }> = (given, wiring) => {
      const made = storeOf(given, { ...wiring, shared: { ...wiring.shared, compactsAtOnce: true } })
      made.internals.replica$.subscribe(({ changes }) => replayed.push(...changes.flatMap(({ command }) => command ?? [])))
      scheduler.schedule(() => onCreated?.(made.store))
      return made
    }
    const log = ({ level, message }: { level: string; message: string }) =>
      void (level !== 'info' && !message.startsWith('Founding') && this.warnings.push(message))
    const platform = {
      storeOf: watchedStore,
      stall$: NEVER,
      poolJob$: EMPTY,
      port: port as never,
      disk: { fileSystem, scheduler, growBytes: 4_096 },
    }
    const place = { id: 'n1', peers: 'local', data: simulatedPath, recorderBytes: 0 }
    const store = await this.settle(openStoreOn(platform, { ...place, slices: { notes }, scheduler, log, ...options }))
    const read = () => this.settle(store.read((state) => state.notes))
    return {
      store,
      replayed,
      read,
      baseIndex: () => present(store.raft.state$)!.log.base.index,
      close: () => this.settle(firstValueFrom(store.close())),
      /** Adds rows, each in an entry of its own. The default is worth a snapshot at `close()`. */
      write: async (count = 10, text = 'é😀'.repeat(200)) => {
        const { size } = await read()
        for (let id = size; id < size + count; id++)
          await this.settle(store.dispatch(notes.put({ id: `n${id}`, owner: id % 2 === 0 ? 'Zoë' : '李', text })).result())
      },
    }
  }

  bytesOf(name: string) {
    const file = this.directory.open(name, 'r')
    const bytes = Buffer.alloc(file.size)
    file.read(bytes, 0, bytes.length, 0)
    return bytes
  }

  restartFiles() {
    return this.directory.list().filter((name) => name.startsWith(restartFile))
  }
}
