import type { LabResult } from './run.js'
import type { SubjectFiles } from './load.js'

/** One behaviour with one seed. */
export interface LabRun {
  readonly name: string
  readonly seed: number
}

/** What a worker is to do. */
export interface Order {
  /** One after the other. */
  readonly runs: ReadonlyArray<LabRun>
  readonly files: SubjectFiles
  readonly isReal: boolean
  /** True: the transcripts are kept, also of runs that pass, and have every request and reply. */
  readonly reportsCalls: boolean
}

/** A message from a worker to the command. */
export type WorkerMessage =
  | { readonly _tag: 'Ran'; readonly result: LabResult; readonly transcript: ReadonlyArray<string> }
  /** The code that is to be judged cannot be loaded. */
  | { readonly _tag: 'Unusable'; readonly reason: string }
