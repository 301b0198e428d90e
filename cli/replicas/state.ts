import { either } from 'fp-ts'
import { type AdminRange, type RequestOf, Shown } from '../../streams/replica/admin/protocol.js'
import { showState } from '../../streams/replica/admin/showState.js'
import { contentsIn } from '../../streams/replica/backup/format.js'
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
import { stateIn } from './backupState.js'
import { withCluster } from './cluster.js'
import { rangeIn, typedLiteralOf } from './range.js'

/** Rows are printed as they come. Any other value passes through the memory. */
const maxValueBytes = 64 << 20

/** `rxraft state [PATH…]`: a part of the state of a store or a scan, from its replicas or from a backup. */
export const state: Command = async (call) => {
  const range = rangeIn(call)
  if (either.isLeft(range)) return range.left
  const request: RequestOf<'State'> = { _tag: 'State', path: call.args, range: range.right, isStale: call.options['stale'] === true }
  const question = { request, timeoutMs: null, result: Shown, unsupported, ...printing(call, range.right) }
  const name = textOption(call, 'backup')
  if (name === null) return withCluster(call, (cluster) => ask(cluster, question))
  return withScratch(call.io, async (scratch) => {
    const file = await openBackup(name, scratch)
    if (either.isLeft(file)) return file.left
    const write = async (piece: string | Uint8Array): Promise<void> => void (await question.onOutput(Buffer.from(piece)))
    return refusing(name, async () => {
      const found = stateIn(contentsIn(file.right))
      if (found.isEncoded) await print(call.io.stderr, encodedNote)
      return outcomeOf(await showState(found, request, write, found.notation), question)
    })
  })
}

const unsupported = 'This replica of `openRaft` shows no state. That needs a store, or a `scanMachine`.'

const encodedNote = 'rxraft: this is the state as its codec has encoded it, which may differ from the value in your program\n'

const tooLarge: CommandError = { _tag: 'ValueTooLarge', message: `This value has more than ${size(maxValueBytes)}: name a part of it.` }

const printing = (call: CommandCall, range: AdminRange): Required<Pick<Question<Shown>, 'onOutput' | 'onResult'>> => {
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
