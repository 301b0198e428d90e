import { map, type ObservableInput, of } from 'rxjs'
import { logIndex } from '../../../src/raft/ids.js'
import { createWiredRaft, type Raft } from '../../server/createRaft.js'
import type { StateMachine } from '../../stateMachine/stateMachine.js'
import type { Snapshot } from '../../storage/storage.js'
import { utf8 } from '../../wire/codec.js'
import type { Seen } from './happening.js'
import type { Program, ServerParts } from './player.js'

/** The state machine of a scenario: it keeps the last command, one letter. `0` stands for none. */
export class Register implements Program {
  private value = '0'
  private index = logIndex(0)

  constructor(private readonly emit: (seen: Seen) => void) {}

  createServer(parts: ServerParts, everyEntries: number | null): Raft<string> {
    const { stateMachine, take } = this
    return createWiredRaft(
      { ...parts, codec: utf8, stateMachine, ...(everyEntries !== null && { snapshots: { everyEntries, take } }) },
      { countsTerms: true, compactsAtOnce: true },
    )
  }

  commandOf(sign: string): string {
    return sign
  }

  reader(): () => string {
    return () => this.value
  }

  answered(sign: string): void {
    this.emit({ _tag: 'Answered', sign })
  }

  private readonly stateMachine: StateMachine<string, string> = (apply$, snapshot) => {
    this.value = snapshot === null ? '0' : utf8.decode(snapshot.data)
    this.index = snapshot?.index ?? logIndex(0)
    if (snapshot !== null) this.emit({ _tag: 'Restored', command: this.value })
    return apply$.pipe(
      map(({ index, command }) => {
        this.value = command
        this.index = index
        this.emit({ _tag: 'Applied', command })
        return { index, result: command }
      }),
    )
  }

  private readonly take = (): ObservableInput<Snapshot> => of({ index: this.index, data: utf8.encode(this.value) })
}
