import { either } from 'fp-ts'
import { atOnce } from '../../src/service/timeSlices.js'
import { type Range, type RequestOf, Shown } from '../../streams/open/admin/protocol.js'
import { showState, type StateAt } from '../../streams/open/admin/showState.js'
import { BackupError, contentsIn } from '../../streams/open/backup/format.js'
import type { LargeBytes } from '../../streams/raft/storage/disk/largeBytes.js'
import { CannotApply } from '../../src/store/format/cannotApply.js'
import { withDefinitions } from '../../src/store/table/definitions.js'
import { parseSnapshot } from '../../streams/store/log/snapshots.js'
import { openBackup } from '../client/backupFile.js'
import { withScratch } from '../client/scratch.js'
import { textOption } from '../client/values.js'
import type { Command, CommandCall } from '../command.js'
import type { CommandError } from '../commandError.js'
import { done, type Json } from '../outcome.js'
import { print } from '../print.js'
import { refusing } from '../server/replicaBackup.js'
import { counted, size } from '../view/format.js'
import { printable } from '../../streams/base/text/printable.js'
import { ask, outcomeOf, type Question } from './ask.js'
import { withCluster } from './cluster.js'
import { rangeIn, typedLiteralOf } from './range.js'

/** Rows are printed as they come. Any other value passes through the memory. */
const maxValueBytes = 64 << 20

/** `rxraft state [PATH…]`: a part of the state of a store, from its replicas or from a backup. */
export const state: Command = async (call) => {
  const range = rangeIn(call)
  if (either.isLeft(range)) return range.left
  const request: RequestOf<'State'> = { _tag: 'State', path: call.args, range: range.right, isStale: call.options['stale'] === true }
  const question = { request, timeoutMs: null, result: Shown, ...printing(call, range.right) }
  const name = textOption(call, 'backup')
  if (name === null) return withCluster(call, (cluster) => ask(cluster, question))
  return withScratch(call.io, async (scratch) => {
    const file = await openBackup(name, scratch)
    if (either.isLeft(file)) return file.left
    const write = async (piece: string | Uint8Array): Promise<void> => void (await question.onOutput(Buffer.from(piece)))
    return refusing(name, async () => outcomeOf(await showState(stateIn(file.right), request, write), question))
  })
}

/** It needs no code of the application, since the backup of a store has no commands. Throws `BackupError`. */
const stateIn = (file: LargeBytes): StateAt => {
  const { base, snapshot: data } = contentsIn(file)
  try {
    const [{ appliedIndex, version, indexes = [] }, read] = atOnce(parseSnapshot({ index: base.index, data }, { version: Infinity }))
    return { appliedIndex, version, state: withDefinitions(read, indexes) }
  } catch (cause) {
    if (!(cause instanceof CannotApply)) throw cause
    throw new BackupError('It has no state that this command can read: it is from `openRaft`, or from a later release.', { cause })
  }
}

const tooLarge: CommandError = { _tag: 'ValueTooLarge', message: `This value has more than ${size(maxValueBytes)}: name a part of it.` }

const printing = (call: CommandCall, range: Range): Required<Pick<Question<Shown>, 'onOutput' | 'onResult'>> => {
  const { json, io } = call
  const value: string[] = []
  let bytes = 0
  return {
    onOutput: async (piece) => {
      const text = piece.toString()
      if (text.endsWith('\n')) await print(io.stdout, text.replace(/([^\t]*)\t([^\n]*)\n/g, json ? rowAsJson : rowAsText))
      else if ((bytes += piece.length) <= maxValueBytes) value.push(text)
      else throw Object.assign(new Error(), tooLarge)
      return null
    },
    onResult: async ({ index, version, page }) => {
      if (page === null) {
        const parsed = JSON.parse(value.join('')) as Json
        return done({ index, version, value: parsed }, json ? '' : `${JSON.stringify(parsed, null, 2)}\n`)
      }
      const note = noteOn(page, range.by === undefined ? undefined : typedLiteralOf(call))
      if (note !== null) await print(io.stderr, `rxraft: ${note}\n`)
      if (page.leftOut !== undefined) await print(io.stderr, `rxraft: ${noteOnLeftOut(page.leftOut)}\n`)
      return done({ index, version, ...page }, range.limit === 0 ? `${page.count}\n` : '')
    },
  }
}

const rowAsJson = (_: string, key: string, row: string): string => `{"key":${key},"row":${row}}\n`
const rowAsText = (_: string, key: string, row: string): string => `${printable(JSON.parse(key) as string)}\t${row}\n`

const noteOn = ({ count, next }: NonNullable<Shown['page']>, other: string | undefined): string | null => {
  if (next !== null) return `these are the first of ${counted(count, 'row')}: go on with --after ${next}, or use --all`
  if (count > 0) return null
  return other === undefined ? 'no row was found' : `no row was found. If ${other} is a string there, write '"${other}"'`
}

const noteOnLeftOut = (count: number): string =>
  `this data does not say whether the index has withNull, so the search ignores ${counted(count, 'row')} without a value in a later field. ` +
  `Search for such rows with null, as in --by team,assignee --is '["acme",null]'`
