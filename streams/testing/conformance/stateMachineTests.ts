import { concat, type ObservableInput, throwError } from 'rxjs'
import { type LogIndex, logIndex, term } from '../../../src/raft/ids.js'
import type { DurableStateMachine, OpenStateMachine, Pieces } from '../../stateMachine/durableStateMachine.js'
import type { StateMachineConformance, StateMachineTrial } from './stateMachineTrial.js'
import { iterate } from '../../base/rx/iterable.js'
import { holds, same } from './testIt.js'
import { done, opened } from './use.js'

/** The state machine of one test, and what it is tried with. */
export type StateMachineSubject<C> = StateMachineTrial<C> & Pick<StateMachineConformance<C>, 'commands' | 'look' | 'make'>

/** Command `i` stands at index `2 i + 2`: a log has other entries too. */
const indexOf = (i: number): LogIndex => logIndex(2 * i + 2)

const apply = <C>(state: OpenStateMachine<C>, commands: ReadonlyArray<C>, first = 0): Promise<unknown> =>
  done(state.apply(commands.map((command, i) => ({ index: indexOf(first + i), term: term(1), command }))))

/** Opens it for a while. */
const using = async <C, T>(machine: DurableStateMachine<C>, use: (state: OpenStateMachine<C>) => T | Promise<T>): Promise<T> => {
  const { open, abandon } = await opened(machine)
  try {
    return await use(open)
  } finally {
    abandon()
  }
}

const looked = async <C>(state: OpenStateMachine<C>, look: C): Promise<unknown> => {
  const index = logIndex((state.applied()?.index ?? 0) + 1)
  const [seen] = (await done(state.apply([{ index, term: term(1), command: look }]))) as ReadonlyArray<unknown>
  return seen
}

/** What the state shows after none of the commands, after the first one, and so on. */
const statesOf = async <C>({ make, commands, look }: StateMachineSubject<C>): Promise<ReadonlyArray<unknown>> => {
  const seen: unknown[] = []
  for (let count = 0; count <= commands.length; count++) {
    const trial = await make()
    seen.push(
      await using(trial.machine, async (state) => {
        if (count > 0) await apply(state, commands.slice(0, count))
        return looked(state, look)
      }),
    )
    if (trial.end !== undefined) await done(trial.end())
  }
  holds(new Set(seen.map((one) => JSON.stringify(one))).size === seen.length, '`look` must show another state after each command')
  return seen
}

/** The number of commands that a state includes. It must show just these. */
const countIn = async <C>({ look }: StateMachineSubject<C>, state: OpenStateMachine<C>, states: ReadonlyArray<unknown>, when: string) => {
  const count = (state.applied()?.index ?? 0) / 2
  same(await looked(state, look), states[count], `the state ${when}, with ${count} commands,`)
  return count
}

/** Gives the pieces one by one, then fails if there is an `error`. */
const given = (pieces: ReadonlyArray<Uint8Array>, error?: Error): AsyncIterable<Uint8Array> =>
  iterate(
    error === undefined
      ? pieces
      : concat(
          pieces,
          throwError(() => error),
        ),
  )

const all = async (pieces: Pieces): Promise<ReadonlyArray<Uint8Array>> => {
  const found: Uint8Array[] = []
  for await (const piece of pieces) found.push(Uint8Array.from(piece))
  return found
}

/** The error of `act`; null if there is none. */
const failure = async (act: () => ObservableInput<unknown>): Promise<unknown> => {
  try {
    await done(act())
    return null
  } catch (error) {
    return error ?? 'an error without a value'
  }
}

type Test = <C>(subject: StateMachineSubject<C>) => Promise<void>

/** The promises of `DurableStateMachine`, each with the test that proves it. */
export const everyStateMachine: Readonly<Record<string, Test>> = {
  'a new state machine includes no command': ({ machine }) =>
    using(machine, (state) => {
      same(state.applied(), null, 'what `applied` says')
    }),

  'a batch gives a result for each command, and the state says where it ends': ({ machine, commands }) =>
    using(machine, async (state) => {
      const results = (await apply(state, commands)) as ReadonlyArray<unknown>
      same(results.length, commands.length, 'the number of results')
      same(state.applied(), { index: indexOf(commands.length - 1), term: 1 }, 'what `applied` says')
    }),

  'what was synced is there when it is opened again, and the state is that of some command': async (subject) => {
    const states = await statesOf(subject)
    for (const [i, command] of subject.commands.entries()) {
      await using(subject.machine, async (state) => {
        await apply(state, [command], i)
        await done(state.sync())
      })
      await using(subject.machine, (state) => {
        same((state.applied()?.index ?? 0) / 2, i + 1, 'the number of commands found')
      })
    }
    await using(subject.machine, (state) => countIn(subject, state, states, 'when it is opened again'))
  },

  'its pieces hold the state at one moment, and it goes on meanwhile': async (subject) => {
    const states = await statesOf(subject)
    const { make, machine, commands } = subject
    const pieces = await using(machine, async (state) => {
      await apply(state, commands.slice(0, 1))
      const found: Uint8Array[] = []
      for await (const piece of state.read()) {
        if (found.length === 0) await apply(state, commands.slice(1), 1)
        found.push(Uint8Array.from(piece))
      }
      return found
    })
    const other = await make()
    await using(other.machine, async (state) => {
      await apply(state, commands.slice(0, 2))
      await done(state.replace(given(pieces)))
    })
    const count = await using(other.machine, (state) => countIn(subject, state, states, 'that was read'))
    same(count, 1, 'the number of commands in the state that was read')
    if (other.end !== undefined) await done(other.end())
  },

  'pieces that end with an error change nothing': async (subject) => {
    const states = await statesOf(subject)
    const { machine, commands } = subject
    await using(machine, async (state) => {
      await apply(state, commands.slice(0, 1))
      const pieces = await all(state.read())
      await apply(state, commands.slice(1), 1)
      const half = pieces[0]!.subarray(0, Math.ceil(pieces[0]!.length / 2))
      const broken = given([half], new Error('the leader is gone'))
      holds((await failure(() => state.replace(broken))) !== null, '`replace` must fail when its pieces do')
    })
    const count = await using(machine, (state) => countIn(subject, state, states, 'after a replacement that failed'))
    same(count, commands.length, 'the number of commands after a replacement that failed')
  },

  'if the trial has `atEachWrite`: a crash at any write leaves the state of some command, with all that was synced': async (subject) => {
    const { machine, commands, atEachWrite } = subject
    if (atEachWrite === undefined) return
    const states = await statesOf(subject)
    let least = 0
    const copies: { readonly copy: (typeof subject)['machine']; readonly least: number }[] = []
    await using(machine, async (state) => {
      const first = await all(state.read())
      const stop = atEachWrite((copy) => copies.push({ copy, least }))
      for (const [i, command] of commands.entries()) {
        await apply(state, [command], i)
        await done(state.sync())
        least = i + 1
      }
      // From here on, the state may be the one that replaces it.
      least = 0
      await done(state.replace(given(first)))
      stop()
    })
    holds(copies.length > commands.length, '`atEachWrite` must tell each write')
    for (const { copy, least } of copies) {
      const count = await using(copy, (state) => countIn(subject, state, states, 'after a crash'))
      holds(count >= least, `after a crash the state has ${count} commands, and ${least} were synced`)
    }
  },
}
