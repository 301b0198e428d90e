import type { Codec } from '../wire/codec.js'

/**
 * The definition of a replicated `scan`. It holds no state, so several servers can share it. `C` is the type of its
 * commands, `S` of its state, `R` of a proposer's result, and `E` of the reasons for which its reducer declines.
 */
export interface ScanMachine<C, S, R = S, E = never> {
  readonly _tag: 'ScanMachine'
  /** Makes the state before the first command. */
  readonly seed: () => S
  /** Computes the next state, and the proposer's result. Throws if the command fails or is declined. */
  readonly reduce: (state: S, command: C) => { readonly state: S; readonly result: R }
  /** The codec of its snapshots. `decode` reads the `data` of a `State` in `changes()`. */
  readonly codec: Codec<S>
  /** It only carries the type `E`, and has no value. */
  readonly _E?: E
}

/** True for the definition of a replicated `scan`. */
export const isScanMachine = (value: unknown): value is ScanMachine<unknown, unknown, unknown, unknown> =>
  typeof value === 'object' && value !== null && '_tag' in value && value._tag === 'ScanMachine'
