import { InvalidOption } from '../../src/options/invalidOption.js'
import { defaultMaxFrameBytes } from '../network/tcp/options.js'
import { defaultTuning, type Tuning } from '../server/options/options.js'
import { entryHeaderBytes } from '../wire/entries.js'
import type { ResolvedReplica } from './options.js'

/** The names and numbers of a message take less. */
const fieldBytes = 1 << 10
/** The configuration that travels with a snapshot takes less. */
const snapshotBaseBytes = 48 << 10

/**
 * Throws `InvalidOption` if the options allow a message that the network cannot carry. Such a message would stop each
 * leader that has to send it.
 */
export const checkMessageLimit = ({ network, listen, ...tuning }: ResolvedReplica & Partial<Tuning>): void => {
  if (network === undefined && listen === null) return
  const { maxEntriesPerMessage = defaultTuning.maxEntriesPerMessage } = tuning
  const limit = network?.settings.maxMessageBytes ?? defaultMaxFrameBytes
  const headerBytes = [
    ['maxCommandBytes', fieldBytes],
    ['maxBytesPerMessage', fieldBytes + maxEntriesPerMessage * entryHeaderBytes],
    ['maxSnapshotChunkBytes', fieldBytes + snapshotBaseBytes],
  ] as const
  for (const [option, header] of headerBytes) {
    const bytes = tuning[option] ?? defaultTuning[option]
    if (bytes > limit - header)
      throw new InvalidOption(
        option,
        `is ${bytes}, and a message has up to ${header} more bytes. The network carries only ${limit}, so such a message would stop the leader. ` +
          `Lower ${option}${network === undefined ? '' : ', or raise maxMessageBytes of networkOver on all replicas'}`,
      )
  }
}
