import { isMeant } from '../config/misspelt.js'
import { type CliOutcome, usage } from '../outcome.js'

/** Refuses the word after a command such as `member`. */
export const unknownAction = (command: string, typed: string, actions: ReadonlyArray<string>): CliOutcome => {
  const meant = actions.find((action) => isMeant(action, typed))
  const advice = meant === undefined ? `say one of ${actions.join(', ')}` : `did you mean ${meant}?`
  return usage('Usage', `\`rxraft ${command}\` has no action ${JSON.stringify(typed)}: ${advice}`)
}
