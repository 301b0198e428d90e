import type { ApplyMsg } from '../../../stateMachine/stateMachine.js'

/** The commands that are applied before other work gets a turn. Each key in them may wait for a page of the disk. */
const commandsPerBatch = 32
const bytesPerBatch = 16 << 10

/** The next batch. It has at least one command. */
export const batchFrom = (commands: ReadonlyArray<ApplyMsg>, first: number): ReadonlyArray<ApplyMsg> => {
  let bytes = 0
  return commands.slice(first, first + commandsPerBatch).filter(({ command }, i) => (bytes += command.length) <= bytesPerBatch || i === 0)
}
