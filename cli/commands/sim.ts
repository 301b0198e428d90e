import { either } from 'fp-ts'
import type { Command } from '../command.js'
import { done, type CliOutcome, refused } from '../outcome.js'
import { emptyLedger, type Ledger, openLedger } from '../sim/ledger.js'
import { many } from '../sim/many.js'
import { one } from '../sim/one.js'
import { played } from '../sim/played.js'
import { simSettings, type SimSettings } from '../sim/options.js'
import { WorkerEnded } from '../sim/pool.js'
import { metricsOf, nothing } from '../sim/tally.js'

/** `rxraft sim`: clusters in virtual time, with every kind of fault. */
export const sim: Command = async (call) => {
  const run = played(call)
  if (run !== null) return run
  const settings = simSettings(call)
  if (either.isLeft(settings)) return settings.left
  const { seed, ledger: file } = settings.right
  if (seed !== null) return one(settings.right, seed, call)
  const ledger = file === null ? either.right(emptyLedger) : openLedger(file)
  if (either.isLeft(ledger))
    return refused('LedgerUnusable', `${file ?? ''} is not a ledger of simulations, ${ledger.left}: name another file with --ledger.`)
  const known = alreadyKnown(settings.right, ledger.right)
  if (known !== null) return known
  try {
    return await many(settings.right, ledger.right, call.io)
  } catch (error) {
    if (error instanceof WorkerEnded) return refused('WorkerEnded', error.message, { seed: error.seed })
    throw error
  }
}

/** With `--until`: the outcome that the ledger already has. More hours do not cancel a violation in it. */
const alreadyKnown = ({ until, hours, ledger: file }: SimSettings, ledger: Ledger): CliOutcome | null => {
  if (!until) return null
  const { violation } = ledger
  if (violation !== null)
    return refused(
      'Violation',
      `${file ?? ''} holds a violation, of commit ${violation.commit}, from seed ${violation.firstSeed} on. ${violation.repeat === undefined ? '' : `Repeat it: ${violation.repeat}. `}Its hours do not count: when it is mended begin another ledger.`,
    )
  return ledger.hours < hours
    ? null
    : done(
        { ...metricsOf(nothing), ledgerHours: ledger.hours },
        `${file ?? ''} holds ${ledger.hours.toFixed(2)} hours without a violation, of ${ledger.commits.join(', ')}: nothing is left to do\n`,
      )
}
