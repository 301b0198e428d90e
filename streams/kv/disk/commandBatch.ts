import type { ApplyMsg } from '../../raft/stateMachine/stateMachine.js'

/** The commands that are applied before other work gets a turn. Each key in them may wait for a page of the disk. */
const appliesPerSlice = 32
const bytesPerSlice = 16 << 10

/** The next slice. It has at least one command. */
export const sliceFrom = (commands: ReadonlyArray<ApplyMsg>, first: number): ReadonlyArray<ApplyMsg> => {
  let bytes = 0
  return commands.slice(first, first + appliesPerSlice).filter(({ command }, i) => (bytes += command.length) <= bytesPerSlice || i === 0)
}
