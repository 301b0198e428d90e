import type { LoggedFailure } from '../values/failure.js'
import type { AddedFields } from './addedFields.js'
import type { Layout } from './layout.js'
import type { Mark, SecondRun } from './marks.js'

/** The beginning of a sentence about a failed command. */
export const culpritOf = ({ isOfCodec }: Pick<LoggedFailure, 'isOfCodec'>): string =>
  isOfCodec === true ? 'A codec refused the command or the state' : 'The reducer threw'

/** The state and the result after a command. */
export interface Reduced<S, R = unknown> {
  readonly state: S
  readonly result: R
  /** @internal The result is the reducer's `answer`, so only the log can bring it to another server. */
  readonly isAnswer?: true
  /** @internal It is there if the run began with one. */
  readonly checked?: Checked<S>
}

/** A state as the program has it, and as the log has it. */
export interface Forms<S = unknown> {
  readonly state: S
  readonly stored: unknown
}

/** A state that has passed this server's codec. The codec need not see its unchanged rows again. */
export interface Checked<S = unknown> extends Forms<S> {
  /** True if it may carry stored fields that the codec does not know. No reader may get it then. */
  readonly carries: boolean
  /** Without it, the reducer gets a copy of each part that cannot be frozen. */
  readonly dates?: DateWatch | undefined
}

/** Knows the right time of each `Date` in a state. */
export interface DateWatch {
  /** False if the state has other parts that cannot be frozen, such as bytes. */
  readonly seesAll: boolean
  /** Gives each `Date` its right time. True if one had another. */
  readonly setBack: () => boolean
  /** The watch for a later state, which has these further parts. */
  readonly after: (state: unknown, added: ReadonlyArray<object>) => DateWatch
}

/** `reduce` throws this if the reducer has returned a state that the codec does not give back. */
export class InvalidState extends TypeError {
  override readonly name = 'InvalidState'
}

/** The reducer has given `answer` or `decline` a value that is not JSON. */
export class InvalidReply extends TypeError {}

/** `reduce` throws this if the reducer returns `decline(reason)`. */
export class Declination extends Error {
  override readonly name = 'Declination'

  constructor(readonly reason: unknown) {
    super(`The reducer declined: ${JSON.stringify(reason)}`)
  }
}

/** What a server adds to one run of the reducer. */
export interface ReduceOptions<S> {
  /** Gets a state that the reducer has returned in place of its draft. */
  readonly complete?: (returned: S) => S
  /** The command for a second run, because the first may have written to it. */
  readonly decodeAgain?: () => unknown
  /** False if the command surely holds no name that objects inherit, which spares a search. */
  readonly mayHoldInherited?: boolean
  /** The state as it has passed the codec. Without it, the whole next state passes the codec. */
  readonly checked?: Checked<S>
  /** True if the log lacks the outcome. Each server then reduces, and must come to the same end as former releases. */
  readonly isUnlogged?: true
}

/** The user's code at one server. During a deployment, other servers have other code. */
export interface Code<S = unknown> {
  readonly seed: S
  /** The seed as it is stored. No reader can have changed a `Date` in it. */
  readonly seedData: Uint8Array
  /** True if the state has no codec of its own. */
  readonly isJson: boolean
  /** With a layout, the codec sees only the changed rows, and the log holds patches of its JSON. */
  readonly layout: Layout
  readonly encode: (state: S) => Uint8Array
  /** `json` spares a codec of io-ts the parsing of those bytes. */
  readonly decode: (data: Uint8Array, json?: unknown) => S
  /** The state that `decode` makes of `stored`, as readers get it: see forReaders.ts. */
  readonly forReaders: (decode: (json?: unknown) => S, stored: unknown) => S
  readonly decodeCommand: (command: Uint8Array) => unknown
  /** What the commands' codec makes of a command that it has encoded. */
  readonly runAgain: (command: Uint8Array) => SecondRun
  /** The fields that the commands' schema has added to a proposed value, in its encoded command. */
  readonly findAdded: (proposed: unknown, command: Uint8Array) => AddedFields
  /**
   * A forwarded command for the reducer, with the defaults of this codec. Throws if it is checked, and this codec
   * refuses it or drops a field that its caller has sent.
   */
  readonly admitCommand: (command: Uint8Array, mark: Mark) => Uint8Array
  /** Throws if the command fails. */
  readonly reduce: (state: S, command: unknown, options?: ReduceOptions<S>) => Reduced<S>
  /** Throws if a value differs between a state and its copy from the codec. Fields may be added or missing. */
  readonly checkValues: (state: S, restored: S) => void
  /** False if this encoded command holds no name that objects inherit. */
  readonly mayHoldInherited: (command: Uint8Array) => boolean
  /** The option `result`. */
  readonly result: ((state: S, command: unknown, previous: S) => unknown) | undefined
  /** Equivalent values differ only in the order of their fields, or in fields that are `undefined`. */
  readonly compare: (a: unknown, b: unknown) => 'identical' | 'equivalent' | 'different'
  readonly describe: (thrown: unknown) => LoggedFailure
  /** Logs a message, unless one with the same `key` was logged. */
  readonly warnOnce: (message: string, key?: string) => void
}
