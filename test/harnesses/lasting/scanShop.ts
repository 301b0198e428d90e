import type { Observable } from 'rxjs'
import { present } from '../../../streams/base/rx/present.js'
import { raftAnswers } from '../../../streams/replica/admin/raftAnswers.js'
import { openRaftOn } from '../../../streams/replica/openRaft.js'
import type { Replica } from '../../../streams/replica/replica.js'
import { scanMachine } from '../../../streams/scan/scanMachine.js'
import { createScanServer } from '../../../streams/scan/scanServer.js'
import type { ScanRaft } from '../../../streams/server/scanRaft.js'
import { type Codec, json } from '../../../streams/wire/codec.js'
import { heldUp } from '../../../streams/products/store/simulate/cluster/replica.js'
import { type OpenShop, type Order, rightPrice } from './application.js'

type Tickets = ReadonlyArray<number | string>

const sold = (tickets: Tickets, { ticket, padding, keepsPadding }: Order): Tickets => [
  ...tickets,
  ticket,
  ...(keepsPadding === true ? [padding] : []),
]

const stored = json<{ tickets: Tickets; currency?: string }>()

const usual: Codec<Tickets> = {
  encode: (tickets) => stored.encode({ tickets, currency: 'EUR' }),
  decode: (data) => stored.decode(data).tickets,
}

const onlySeed = (tickets: Tickets): Tickets => {
  if (tickets.length > 0) throw new Error('This release knows no tickets.')
  return tickets
}

const codecs = {
  usual,
  unreadable: { ...usual, decode: (data) => onlySeed(usual.decode(data)) },
  erasing: { ...usual, encode: (tickets) => stored.encode({ tickets }) },
} satisfies Record<string, Codec<Tickets>>

const serverHeldUpBy =
  (isApplying$: Observable<boolean>): typeof createScanServer =>
  (options, wiring, createServer) =>
    createScanServer(options, wiring, (given, ofScan) =>
      createServer(
        {
          ...given,
          ...(typeof given.stateMachine === 'function' && { stateMachine: heldUp(given.stateMachine, isApplying$) }),
        },
        ofScan,
      ),
    )

export const openScanShop: OpenShop = async ({ platform, options, release, isApplying$, block }) => {
  const codec: Codec<Tickets> = codecs[release.codec ?? 'usual']
  const machine = scanMachine((tickets: Tickets, order: Order) => (block(order.blocksMs ?? 0), sold(tickets, order)), [], { codec })
  const withMachine = { ...options, stateMachine: { ...machine, createServer: serverHeldUpBy(isApplying$) } }
  const server = (await openRaftOn(platform, withMachine)) as unknown as ScanRaft<Order, Tickets> & Replica
  return {
    replica: server,
    raft: server,
    answers: raftAnswers,
    sell: async (order, signal) => {
      await server.propose(order, { signal }).result()
      return { price: rightPrice, isFromOutvoted: false }
    },
    soldTickets: () => present(server.value$)?.filter((ticket) => typeof ticket === 'number') ?? [],
  }
}
