import type { WithCloneInput } from '../../../values/tableInternals.js'
import type { AnyReducer } from './reducer.js'

/** The key of a slice's definition. Its other keys are the names of reducers. */
export const definition: unique symbol = Symbol.for('rxraft.slice')

/** @internal */
export interface SliceDefinition<S> {
  readonly name: string
  readonly initial: S
  readonly reducers: Readonly<Record<string, AnyReducer>>
  readonly withCloneInput?: WithCloneInput
  /** Throws `InvalidOption` if this slice cannot be in a store that has a command of this type. */
  readonly checkCommand?: (type: string) => void
}

/** A slice of any state. */
// eslint-disable-next-line @typescript-eslint/no-explicit-any -- slices of any state, side by side
export type AnySlice = { readonly [definition]: SliceDefinition<any> }
