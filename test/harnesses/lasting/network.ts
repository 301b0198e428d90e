import { filter } from 'rxjs'
import { type MemoryNetwork, memoryNetwork } from '../../../streams/network/memory/memoryNetwork.js'
import type { Packet } from '../../../streams/products/store/simulate/cluster/port.js'
import { randomFor, type VirtualRun } from '../../../streams/testing/runtime/process.js'

const minReportBytes = 32

/** A report is a notice that 0.6.0 neither sends nor understands. */
const isReport = (packet: Packet): boolean => {
  if (packet._tag !== 'Raft') return false
  const { message } = packet.event
  return message._tag === 'Answer' && message.re === 0 && message.data.length >= minReportBytes
}

/** The seed decides whether a replica learns at once that another one's process has ended. */
export const networkOf = ({ seed, time }: VirtualRun, hasReports: boolean): MemoryNetwork => {
  const random = randomFor(seed, 'network')
  const network = memoryNetwork({ scheduler: time.application, random, delayMs: { min: 1, max: 5 }, tellsEnds: random() < 0.5 })
  if (hasReports) return network
  return {
    ...network,
    join: (id) => (sent$) => network.join(id)(sent$.pipe(filter((packet) => !isReport(packet as unknown as Packet)))),
  }
}
