/** What a pure step returns: the next state, and what must be done because of it. */
export type Transition<State, Effect> = readonly [state: State, effects: ReadonlyArray<Effect>]
