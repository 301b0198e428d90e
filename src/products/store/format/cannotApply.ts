import { mayBeOfStore } from '../../../dataKind.js'
import { firstLogFormat, newestLogFormat } from '../../../values/formats.js'

/** Stops this server as a `StateMachineError`. To skip the entry instead would make it diverge from the others. */
export class CannotApply extends Error {
  readonly _tag = 'StateMachineFailed'
}

export const unknownEntry = (index: number): CannotApply =>
  new CannotApply(`The entry ${index} is unknown here: it was written by a later release of rxraft. Install that one.`)

/** For an entry that cannot be decoded. Another kind of server may have written it. */
export const undecodable = (index: number, entry: Uint8Array): CannotApply => {
  if (mayBeOfStore(entry)) return unknownEntry(index)
  return new CannotApply(
    `The entry ${index} was written by a scan or another state machine, and not by a store. ` +
      'Check that `peers` and `cluster` name the replicas of this store. If another program has written into the log of this store, restore a backup.',
  )
}

/** Throws if this release does not know the rules of a format. */
export const checkFormat = (index: number, logFormat = firstLogFormat): void => {
  if (logFormat > newestLogFormat) throw unknownEntry(index)
}

/** Throws if this server's code is too old for the state. */
export const checkVersion = ({ version: known }: { readonly version: number }, version: number): void => {
  if (version > known)
    throw new CannotApply(
      `The store is at version ${version}, and the code of this server knows version ${known}: install the newer code. ` +
        `Run a build of your program whose option version is at least ${version}.`,
    )
}
