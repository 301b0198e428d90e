import { either } from 'fp-ts'
import type { ArchiveMoment } from '../../src/products/store/archive/archiveError.js'
import { printable } from '../../streams/base/text/printable.js'
import type { ArchivedState } from '../../streams/products/store/archive/openArchive.js'
import { backupCommand } from '../client/savingBackup.js'
import { type Scratch, withScratch } from '../client/scratch.js'
import { wholeOption } from '../client/values.js'
import type { Command } from '../command.js'
import { type CliOutcome, usage } from '../outcome.js'
import { print } from '../print.js'
import { checkReplicaBackup, refusing } from '../server/replicaBackup.js'
import { positionOption, timeOption, withArchive, withNewestChain } from './place.js'

/** `rxraft archive backup`: the state at a moment, as an ordinary backup. */
export const backup: Command = async (call) => {
  const index = wholeOption(call, 'index', null)
  if (either.isLeft(index)) return index.left
  const before = positionOption(call, 'before')
  const at = timeOption(call, 'at')
  const moments: ArchiveMoment[] = []
  if (before !== undefined) moments.push({ before })
  if (at !== undefined) moments.push({ at })
  if (index.right !== null) moments.push({ index: index.right })
  if (call.options['latest'] === true) moments.push({ latest: true })
  const [moment] = moments
  if (moment === undefined || moments.length > 1)
    return usage('Usage', 'Name one moment: --before POSITION, --at TIME, --index N or --latest.')
  const withObjects = 'latest' in moment ? withNewestChain : withArchive
  return withObjects(call, async (archive) => {
    const found = await archive.stateAt(moment)
    const { version, next, isApproximate, neighbours } = found
    const save = backupCommand((_, name, use, folder) => {
      const make = async (scratch: Scratch): Promise<CliOutcome> => {
        const checked = checkReplicaBackup(name, await scratch.keep(found.backup(), 'Making the backup'))
        return use({ ...checked, details: { ...checked.details, version, next, isApproximate, neighbours } })
      }
      return refusing(name, () => withScratch(call.io, make, folder))
    })
    const outcome = await save({ ...call, args: call.args.slice(2) })
    if (outcome._tag === 'Done')
      for (const note of notesOn(found, archive.version)) await print(call.io.stderr, `rxraft: ${printable(note)}\n`)
    return outcome
  })
}

function* notesOn({ next, isApproximate, neighbours, version }: ArchivedState<unknown>, lastVersion: number): Generator<string, void> {
  if (next !== null) yield `The backup ends before ${next}.`
  if (isApproximate)
    yield 'Its time is approximate: nearby changes are lost, or come from a leader of 0.4.0. Look up its last entry in archive log.'
  for (const { position, type, user } of neighbours)
    yield `It also lacks ${type} of ${user ?? 'no user'} at ${position}, which shares that entry.`
  if (version < lastVersion)
    yield `It has version ${version}, so the code of version ${lastVersion} would run its migration again. To avoid that, deploy the old code or activation: 'manual'.`
  yield 'A restored store runs the due work of that moment again, also in a rehearsal.'
}
