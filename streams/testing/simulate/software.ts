import type { NodeId } from '../../../src/raft/ids.js'
import type { Committed } from '../checkers/record.js'
import type { Window } from '../checkers/window.js'
import type { SimulationContext } from './context.js'
import type { Process, Serve } from './process.js'
import type { BrokenProperty } from './violation.js'
import type { JudgedWorkload } from './workload.js'

/** The clients of a simulation, as faults and recovery see them. */
export interface SimulatedClients {
  /** True if clients may begin new operations. */
  areCalling: boolean
  /** The probability with which an answer is lost. */
  loss: number
  readonly lostAnswers: number
  /** The number of answers, lost or not. */
  readonly answers: number
  readonly count: number
  /** True if no operation is in flight. */
  readonly areIdle: boolean
  /** The number of progress streams of servers that have not ended. */
  readonly owed: number
  /** Says what is wrong after everything was applied, or null. */
  scan(committed: Window<Committed>): BrokenProperty | null
}

export interface ClientsOptions {
  /** The seeds, one for each client. */
  readonly seeds: ReadonlyArray<number>
  /** The operations of all clients together; 0: there are no clients. */
  readonly operationsPerSecond: number
  /** Decides which answers are lost. */
  readonly random: () => number
}

/** A machine, as clients see it. Its process is null while it is down. */
export interface SimulatedMachine {
  readonly id: NodeId
  readonly running: Process | null
}

/** What runs in a simulation: the servers on their machines, and their clients. Each run makes its own. */
export interface Software {
  readonly judged: JudgedWorkload
  readonly serve: Serve
  /** The release with which every machine begins, if it is not the first one. */
  readonly firstRelease?: number
  /** `machines` are those on which a server is meant to run now. */
  readonly clients: (
    options: ClientsOptions,
    machines: () => ReadonlyArray<SimulatedMachine>,
    context: SimulationContext,
  ) => SimulatedClients
}
