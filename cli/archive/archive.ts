import { InvalidOption } from '../../src/options/invalidOption.js'
import { ArchiveError } from '../../src/products/store/archive/archiveError.js'
import type { Command } from '../command.js'
import { usage } from '../outcome.js'
import { backup } from './backup.js'
import { forget, list, verify } from './histories.js'
import { log } from './log.js'
import { refusalOf } from './place.js'

interface Action {
  readonly args: ReadonlyArray<string>
  readonly flags: ReadonlyArray<string>
  readonly run: Command
}

const actions = new Map<string, Action>([
  ['list', { args: ['PLACE'], flags: [], run: list }],
  ['log', { args: ['PLACE'], flags: ['history', 'since', 'until', 'after', 'user', 'type', 'row', 'limit'], run: log }],
  ['backup', { args: ['PLACE', 'FILE'], flags: ['history', 'before', 'at', 'index', 'latest'], run: backup }],
  ['verify', { args: ['PLACE'], flags: ['history'], run: verify }],
  ['forget', { args: ['PLACE', 'HISTORY'], flags: ['force'], run: forget }],
])

/** `rxraft archive ACTION PLACE`: reads the archive of a store, without its replicas and its code. */
export const archive: Command = async (call) => {
  const [name = '', ...args] = call.args
  const action = actions.get(name)
  if (action === undefined)
    return usage('Usage', `The action must be one of ${[...actions.keys()].join(', ')}, not ${JSON.stringify(name)}.`)
  if (args.length !== action.args.length) return usage('Usage', `Write: rxraft archive ${name} ${action.args.join(' ')}`)
  const foreign = Object.keys(call.options).find((flag) => !['json', 'config', ...action.flags].includes(flag))
  if (foreign !== undefined) return usage('Usage', `\`rxraft archive ${name}\` has no option --${foreign}.`)
  return action.run(call).catch((error: unknown) => {
    if (error instanceof InvalidOption) return usage('Usage', error.message)
    if (error instanceof ArchiveError) return refusalOf(error)
    throw error
  })
}
