import { Inject, Injectable, Logger, type OnApplicationShutdown, type OnModuleInit } from '@nestjs/common'
import type { Observable } from 'rxjs'
import { openStore } from 'rxraft/node'
import { type Drink, poll } from './poll.js'

const { ID, PEERS, SECRET, DATA = `./data/poll/${ID}` } = process.env
const open = () => openStore({ id: ID, peers: PEERS, secret: SECRET, data: DATA, slices: { poll } })

export type PollStore = Awaited<ReturnType<typeof open>>

/** Each process has one store. Together they are the cluster, and any of them takes votes. */
export const pollStore = { provide: 'PollStore', useFactory: open }

@Injectable()
export class PollService implements OnModuleInit, OnApplicationShutdown {
  readonly votes$: Observable<Readonly<Record<Drink, number>>>

  constructor(@Inject(pollStore.provide) private readonly store: PollStore) {
    this.votes$ = store.select((state) => state.poll)
  }

  /** One of the processes announces the votes. If it ends, another one goes on. */
  onModuleInit(): void {
    this.store.singleton('announce', () => this.votes$).subscribe(({ tea, coffee }) => Logger.log(`tea ${tea}, coffee ${coffee}`, 'Poll'))
  }

  /** Resolves when a majority has the vote on its disks. */
  async vote(drink: Drink): Promise<void> {
    await this.store.dispatch(poll.voted(drink)).result()
  }

  async onApplicationShutdown(): Promise<void> {
    await this.store.close()
  }
}
