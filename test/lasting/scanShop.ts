import type { Observable } from 'rxjs'
import { present } from '../../streams/base/rx/present.js'
import { raftAnswers } from '../../streams/open/admin/raftAnswers.js'
import { openRaftOn } from '../../streams/open/open.js'
import type { Replica } from '../../streams/open/replica.js'
import { scanMachine } from '../../streams/raft/scan/scanMachine.js'
import { createScanServer } from '../../streams/raft/scan/scanServer.js'
import type { ScanRaft } from '../../streams/raft/server/scanRaft.js'
import { type Codec, json } from '../../streams/raft/wire/codec.js'
import { heldUp } from '../../streams/testing/app/cluster/replica.js'
import { type OpenShop, type Order, rightPrice } from './application.js'

type Tickets = ReadonlyArray<number | string>

const sold = (tickets: Tickets, { ticket, padding, keepsPadding }: Order): Tickets => [
  ...tickets,
  ticket,
  ...(keepsPadding === true ? [padding] : []),
]

const plain = json<Tickets>()

/** It accepts only the seed. */
const refusing: Codec<Tickets> = {
  encode: (tickets) => plain.encode(tickets),
  decode: (data) => {
    if (plain.decode(data).length > 0) throw new Error('This release knows no tickets.')
    return []
  },
}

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

export const openScanShop: OpenShop = async ({ platform, options, release, isApplying$ }) => {
  const codec = release.refusesState === true ? refusing : plain
  const machine = scanMachine(sold, [], { codec })
  const withMachine = { ...options, stateMachine: { ...machine, createServer: serverHeldUpBy(isApplying$) } }
  const server = (await openRaftOn(platform, withMachine)) as unknown as ScanRaft<Order, Tickets> & Replica
  return {
    replica: server,
    raft: server,
    answers: raftAnswers,
    sell: async (order) => {
      await server.propose(order).result()
      return { price: rightPrice, isFromOutvoted: false }
    },
    soldTickets: () => present(server.value$)?.filter((ticket) => typeof ticket === 'number') ?? [],
  }
}
