import { map, of } from 'rxjs'
import { logIndex } from '../../src/raft/ids.js'
import type { StateMachine } from '../../streams/stateMachine/stateMachine.js'
import type { Snapshot } from '../../streams/storage/storage.js'
import { utf8 } from '../../streams/wire/codec.js'
import type { Options } from './cluster.js'

/** A machine that remembers all its commands, and answers with them. Its snapshots hold them too. */
export const remembering = () => {
  let state = ''
  let index = logIndex(0)
  const stateMachine: StateMachine<string, string> = (msg$, snapshot) => {
    if (snapshot !== null) {
      state = utf8.decode(snapshot.data)
      index = snapshot.index
    }
    return msg$.pipe(
      map((msg) => {
        state += msg.command
        index = msg.index
        return { index, result: state }
      }),
    )
  }
  const taken = (): Snapshot => ({ index, data: utf8.encode(state) })
  const take = () => of(taken())
  return { stateMachine, taken, take, state: () => state, options: { stateMachine, snapshots: { take } } satisfies Partial<Options> }
}
