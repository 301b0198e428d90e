import { crc32 } from 'node:zlib'
import { checkedStep } from '../../../src/raft/invariants.js'
import type { Server } from '../../../src/raft/state/server.js'
import type { Inspection } from '../../loop/run.js'
import { stateIn } from './checkpoint.js'
import { digestOf } from './digest.js'
import { blockHeaderBytes } from './ring.js'
import { StepReader } from './stepReader.js'
import type { Stall } from './eventLoop.js'

/** The first line of a file of a ring. */
export interface PartHead {
  readonly id: string
  /** The number of its Raft group. Left out: group 0. */
  readonly group?: number
  /** The version of the program that wrote it. */
  readonly build: string
  /** When the recorder began, by the wall clock: all files of one process have the same. */
  readonly run: number
  /** The server's clock when the file began, and the wall clock at that moment. */
  readonly at: number
  readonly wallMs: number
  /** The stalls of the process since the file before. A stall begins a new file. */
  readonly stalls?: ReadonlyArray<Stall>
  /** The failures of the application's code since the file before. A failure begins a new file too. */
  readonly failures?: ReadonlyArray<CodeFailure>
}

/** A sentence that names the code and its place, and the time by the server's clock. */
export interface CodeFailure {
  readonly at: number
  readonly text: string
}

/** The whole blocks of a file. A torn or damaged one ends it. */
function* blocksIn(bytes: Buffer): Generator<Buffer> {
  let at = 0
  while (at + blockHeaderBytes <= bytes.length) {
    const end = at + blockHeaderBytes + bytes.readUInt32LE(at)
    const payload = bytes.subarray(at + blockHeaderBytes, end)
    if (end > bytes.length || crc32(payload) !== bytes.readUInt32LE(at + 4)) return
    yield payload
    at = end
  }
}

const headOf = (first: Buffer): PartHead => JSON.parse(first.toString('utf8', 0, first.indexOf('\n'))) as PartHead

/** The first line of a file of a ring; null if not even that is whole. */
export const headIn = (file: Buffer): PartHead | null => {
  const first = blocksIn(file).next()
  return first.done === true ? null : headOf(first.value)
}

/**
 * Repeats the steps in a file of a ring with the rules of this build, and gives them to `visit`. Says why it could not
 * repeat all of them, or null.
 */
export const repeat = (file: Buffer, visit: (step: Inspection) => void, step: typeof checkedStep = checkedStep): string | null => {
  const [first, ...blocks] = blocksIn(file)
  if (first === undefined) return null
  const head = headOf(first)
  let server: Server = stateIn(first.toString('utf8', first.indexOf('\n') + 1))
  const reader = new StepReader()
  for (const block of blocks) {
    let lastAt = head.at
    for (const { at, event } of reader.read(block.subarray(4))) {
      const before = server
      const stepped = step(before, event, at)
      server = stepped.server
      lastAt = at
      visit({ at, event, before, after: server, effects: stepped.effects })
    }
    if (digestOf(server) !== block.readUInt32LE(0)) return otherRules(head, lastAt)
  }
  return null
}

const otherRules = ({ id, build }: PartHead, at: number): string =>
  `${id} came to another state by ${at} ms of its clock: it ran ${build === '' ? 'another build' : `rxraft ${build}`}. Repeat its steps with that one.`
