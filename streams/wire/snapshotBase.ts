import { either } from 'fp-ts'
import { areSameBytes, decodeUtf8, encodeUtf8 } from '../../src/platform.js'
import { configurationBytes, configurationOf } from '../../src/raft/state/entry.js'
import type { LogBase } from '../../src/raft/state/log.js'
import { TermStarts } from '../../src/raft/state/termStarts.js'

/*
 * InstallSnapshot has the JSON of its configuration. From cluster version 9 on, `starts` is the last field of that
 * JSON.
 */

type Described = Pick<LogBase, 'configuration' | 'starts'>

const startsField = ',"starts":'

export const baseBytes = ({ configuration, starts }: Described): Uint8Array => {
  const bytes = configurationBytes(configuration)
  return starts === undefined ? bytes : encodeUtf8(`${decodeUtf8(bytes).slice(0, -1)}${startsField}${JSON.stringify(starts)}}`)
}

/** Left with the reason, as a sentence. */
export const baseIn = (bytes: Uint8Array): either.Either<string, Described> => {
  const [text, startsText] = decodeUtf8(bytes).split(startsField) as [string, string?]
  const configuration = configurationOf(startsText === undefined ? bytes : encodeUtf8(`${text}}`))
  if (either.isLeft(configuration)) return either.left(`the configuration of a snapshot is ${configuration.left}`)
  const starts = startsText === undefined ? undefined : startsIn(startsText.slice(0, -1))
  const base = { configuration: configuration.right, ...(starts && { starts }) }
  // On disk, newer fields may be missing. On the wire, each build of a protocol version writes all of them.
  return areSameBytes(baseBytes(base), bytes)
    ? either.right(base)
    : either.left('the configuration of a snapshot has other fields than this version of the protocol')
}

const startsIn = (text: string): TermStarts | undefined => {
  const json = either.tryCatch(() => JSON.parse(text) as unknown, String)
  return either.isRight(json) && TermStarts.is(json.right) ? json.right : undefined
}
