import { BrandedError } from '../../../brandedError.js'
import type { Time } from '../../../options/time.js'

/** A moment in an archive: before the entry of a change's position, at a time, after an entry, or at the end. */
export type ArchiveMoment = { readonly before: string } | { readonly at: Time } | { readonly index: number } | { readonly latest: true }

/**
 * Why an archive cannot answer. `candidates` are moments that you can ask for instead, and `problem` is the message
 * without them.
 */
export class ArchiveError extends BrandedError {
  /** @internal */
  static override readonly brand = 'rxraft.ArchiveError'
  override readonly name = 'ArchiveError'
  constructor(
    readonly reason: 'NoHistory' | 'OutOfReach' | 'AmbiguousTime' | 'Unreadable' | 'Diverged',
    readonly problem: string,
    readonly candidates: ReadonlyArray<ArchiveMoment> = [],
  ) {
    super(candidates.length === 0 ? problem : `${problem} Ask for ${candidates.map((moment) => JSON.stringify(moment)).join(' or ')}.`)
  }
}
