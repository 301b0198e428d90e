import { beginHistory, mayBeOfKeyValue, mayBeOfStore } from '../../../src/dataKind.js'
import { bytes, type Codec } from '../../wire/codec.js'
import type { DataOwner } from '../contract/foreignData.js'
import { isDurable, type RaftOptions } from '../options/options.js'

/**
 * A plain state machine may follow a scan, and may be `kvStateMachine`. The entries of a store are not public, so only
 * a server that passes their bytes on can hold them. A server that is too old for the data stops anyway, and another
 * kind of data is then the likelier cause.
 */
export const plainOwner = <C, R>({ codec, stateMachine, stateMachineVersion = 1 }: RaftOptions<C, R>): DataOwner => ({
  kind: isDurable(stateMachine) ? 'Durable' : 'Plain',
  isOwn: (command) => !mayBeOfStore(command) && !mayBeOfKeyValue(command),
  takesOver: (other, version) => {
    if (other === 'Plain' || other === 'Scan') return true
    if (version > stateMachineVersion) return false
    if (other === 'Store') return Object.is(codec ?? bytes, bytes) && stateMachine === undefined
    return other === 'Durable' || decodesKeyValue(codec ?? bytes)
  },
})

const decodesKeyValue = (codec: Pick<Codec<unknown>, 'decode'>): boolean => {
  try {
    return typeof codec.decode(beginHistory.slice()) !== 'string'
  } catch {
    return false
  }
}
