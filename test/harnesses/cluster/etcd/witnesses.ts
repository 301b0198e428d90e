import { setTimeout as pause } from 'node:timers/promises'
import { rangeRequest, rangeResponse } from '../../../../streams/products/kv/etcd/messages/kv.js'
import type { Places } from '../clients.js'
import { fencedKey, Locker } from './locker.js'
import type { EtcdPorts } from './ports.js'
import { Watcher } from './watcher.js'

const watchers = 3
const lockers = 4
/** The time limit for the watches to tell the last write. */
const catchUpMs = 60_000

export interface Witnessed {
  /** The events that each watch told. */
  readonly events: number
  /** How often the lock was held. */
  readonly locks: number
  readonly violations: ReadonlyArray<string>
}

/**
 * Clients of etcd beside those that write and read: watches of all keys, and clients that take a lock in turns. No
 * event may be missed or come twice, no lock may end early, and the fencing tokens may only grow.
 */
export class Witnesses {
  private readonly watchers: ReadonlyArray<Watcher>
  private readonly lockers: ReadonlyArray<Locker>
  private readonly violations: string[] = []

  constructor(
    private readonly ports: EtcdPorts,
    places: () => Places,
    random: () => number,
  ) {
    this.place = () => {
      const { all } = places()
      return all[Math.floor(random() * all.length)]!
    }
    this.watchers = Array.from({ length: watchers }, () => {
      let last = 0
      return new Watcher(ports, this.place, ({ key, value }) => {
        if (key !== fencedKey) return
        if (Number(value) < last) this.violations.push(`the fencing token ${value} was taken after ${last}`)
        last = Number(value)
      })
    })
    this.lockers = Array.from({ length: lockers }, () => new Locker(ports, this.place))
  }

  private readonly place: () => string

  /** Call it after all other clients have ended. */
  async end(): Promise<Witnessed> {
    await Promise.all(this.lockers.map((locker) => locker.end()))
    const last = await this.lastRevision()
    const giveUpAt = performance.now() + catchUpMs
    while (this.watchers.some(({ revision }) => revision < last) && performance.now() < giveUpAt) await pause(50)
    for (const watcher of this.watchers) watcher.end()
    const late = this.watchers.filter(({ revision }) => revision < last)
    return {
      events: last - 1,
      locks: this.lockers.reduce((sum, { held }) => sum + held, 0),
      violations: [
        ...this.violations,
        ...[...this.watchers, ...this.lockers].flatMap(({ violations }) => violations),
        ...late.map(({ revision }) => `a watch told nothing after revision ${revision}, of ${last}`),
      ],
    }
  }

  private async lastRevision(): Promise<number> {
    for (;;) {
      const request = { ...rangeRequest.absent, key: Buffer.from(fencedKey) }
      const told = await this.ports.ask(this.place(), '/etcdserverpb.KV/Range', [rangeRequest, rangeResponse], request)
      if (told._tag === 'Done') return told.response.header!.revision
      await pause(50)
    }
  }
}
