import { whole } from '../../../../testing/simulate/random.js'
import type { Process } from '../../../../testing/runtime/process.js'

interface KeyRange {
  readonly from: string
  readonly to: string
}

interface Connection {
  onclose?: () => void
  onversionchange?: () => void
}

const transactionMs = { min: 1, max: 20 }

/** One IndexedDB database, one channel and the Web Locks of a browser, as far as `offlineStorage` uses them. */
export class SiteData {
  /** True while the database answers nothing. */
  isHung = false
  /** True once it has hung, or was closed or erased. */
  hasFailed = false
  /** How often an answer was put off. */
  delays = 0
  private records = new Map<string, unknown>()
  private readonly connections = new Map<Connection, Process>()
  private readonly locks = new Map<string, Process>()
  private readonly channels = new Map<EventTarget, Process>()

  /** As a browser does that has lost its storage process. False if no connection was open. */
  closeConnections(): boolean {
    const open = [...this.connections].filter(([, page]) => page.isAlive)
    this.connections.clear()
    this.hasFailed = true
    for (const [connection, page] of open) page.after(0, () => connection.onclose?.())
    return open.length > 0
  }

  globalsOf(page: Process): Readonly<Record<string, unknown>> {
    const queue: (() => void)[] = []
    const answer = (): void => {
      if (!this.isHung) return queue.shift()!()
      this.delays++
      page.after(100, answer)
    }
    const later = (work: () => void): void => {
      queue.push(work)
      page.after(whole(page.random, transactionMs), answer)
    }
    const open = (): object => {
      const request: { result?: object; onsuccess?: () => void } = {}
      later(() => {
        request.result = this.connect(page, later)
        request.onsuccess?.()
      })
      return request
    }
    const deleteDatabase = (): object => {
      const request: { onsuccess?: () => void } = {}
      later(() => {
        for (const [connection, owner] of this.connections) owner.after(0, () => connection.onversionchange?.())
        this.connections.clear()
        // A browser waits for the transactions that have begun. So those keep the former records.
        this.records = new Map()
        request.onsuccess?.()
      })
      return request
    }
    return {
      indexedDB: { open, deleteDatabase },
      BroadcastChannel: this.channelsOf(page),
      IDBKeyRange: { bound: (from: string, to: string): KeyRange => ({ from, to }) },
      navigator: { locks: this.locksOf(page) },
    }
  }

  private connect(page: Process, later: (work: () => void) => void): Connection {
    const transaction = (): object => {
      if (!this.connections.has(connection)) throw new DOMException('The database connection is closing.', 'InvalidStateError')
      const made = new Transaction(this.records)
      later(() => made.end())
      return made
    }
    const connection: Connection & Record<string, unknown> = { transaction, close: () => void this.connections.delete(connection) }
    this.connections.set(connection, page)
    return connection
  }

  private channelsOf(page: Process): new () => EventTarget {
    const { channels } = this
    return class extends EventTarget {
      constructor() {
        super()
        channels.set(this, page)
        page.lifetime.add(() => this.close())
      }

      postMessage(): void {
        for (const [other, owner] of channels) if (other !== this) owner.after(1, () => other.dispatchEvent(new Event('message')))
      }

      close(): void {
        channels.delete(this)
      }
    }
  }

  private locksOf(page: Process): object {
    const { locks } = this
    return {
      request: async (name: string, _: unknown, hold: (lock: object | null) => unknown): Promise<unknown> => {
        await page.sleep(1)
        if (locks.get(name)?.isAlive === true) return hold(null)
        locks.set(name, page)
        return Promise.resolve(hold({ name })).finally(() => locks.delete(name))
      },
      query: () => Promise.resolve({ held: [...locks].flatMap(([name, { isAlive }]) => (isAlive ? { name } : [])) }),
    }
  }
}

/** It does all of its requests at its end, or none. It is its own object store. */
class Transaction {
  error: DOMException | null = null
  oncomplete?: () => void
  onabort?: () => void
  private readonly requests: (() => void)[] = []

  constructor(private readonly records: Map<string, unknown>) {}

  objectStore(): this {
    return this
  }

  get(key: string): object {
    return this.request(() => this.records.get(key))
  }

  getAll(range: KeyRange): object {
    return this.request(() => this.keysIn(range).map((key) => this.records.get(key)))
  }

  put(value: unknown, key: string): object {
    return this.request(() => this.records.set(key, value))
  }

  delete(range: KeyRange): object {
    return this.request(() => this.keysIn(range).forEach((key) => this.records.delete(key)))
  }

  abort(): void {
    this.error = new DOMException('The transaction was aborted.', 'AbortError')
  }

  end(): void {
    if (this.error !== null) return this.onabort?.()
    for (const perform of this.requests) perform()
    this.oncomplete?.()
  }

  private keysIn({ from, to }: KeyRange): ReadonlyArray<string> {
    return [...this.records.keys()].filter((key) => from <= key && key < to).sort()
  }

  private request(perform: () => unknown): object {
    const request: { result?: unknown } = {}
    this.requests.push(() => (request.result = perform()))
    return request
  }
}
