import { either } from 'fp-ts'
import { nodeId } from '../../../src/raft/ids.js'
import { check, oneOf, span, whole } from '../../../src/options/checks.js'
import { InvalidOption } from '../../../src/options/invalidOption.js'
import { plainText } from '../../base/text/plain.js'
import {
  type Action,
  type Deed,
  deeds,
  defaultScript,
  maxActions,
  maxGroups,
  maxRunMs,
  maxSeed,
  maxServers,
  type Script,
} from './script.js'

/*
 * A script as text, for links and files:
 *
 *     seed=7&servers=5&until=3000&1200.crash.n1&1500.propose.n2.x
 *
 * Parts stand between `&`, or each on its own line. Settings that are left out have their defaults.
 */

/** The longest text that is read. `maxActions` of the longest actions need less. */
export const maxCharacters = 200_000

type Settings = Omit<Script, 'actions'>
type Range = Script['electionTimeoutMs']

/** The settings by their names in the text. */
const settings: { readonly [Name in keyof Settings]: string } = {
  seed: 'seed',
  servers: 'servers',
  groups: 'groups',
  untilMs: 'until',
  electionTimeoutMs: 'timeout',
  heartbeatMs: 'heartbeat',
  delayMs: 'delay',
  fsyncMs: 'fsync',
  rules: 'rules',
}

/** These stand in each text, so that a reader sees what can be changed. */
const always: ReadonlyArray<keyof Settings> = ['seed', 'servers', 'untilMs']

const checks = {
  seed: whole(0, maxSeed),
  servers: whole(1, maxServers),
  groups: whole(1, maxGroups),
  until: whole(0, maxRunMs),
  timeout: span(20),
  heartbeat: whole(10, 10_000),
  delay: whole(1, 10_000),
  fsync: whole(0, 9_999),
  rules: oneOf('library', 'paper'),
}

/** `1200.crash.n1` */
export const actionText = ({ atMs, deed, server, detail }: Action): string =>
  [atMs, deed, server, ...(detail === '' ? [] : [detail])].join('.')

const settingText = (value: string | number | Range): string => (typeof value === 'object' ? `${value.min}-${value.max}` : String(value))

/** The script as text. `between` is `&` for a link, and a line break for a file. */
export const textOf = (script: Script, between: '&' | '\n' = '&'): string => {
  const names = (Object.keys(settings) as ReadonlyArray<keyof Settings>).filter(
    (name) => always.includes(name) || settingText(script[name]) !== settingText(defaultScript[name]),
  )
  return [...names.map((name) => `${settings[name]}=${settingText(script[name])}`), ...script.actions.map(actionText)].join(between)
}

/**
 * Reads a script from a link, from the part of a link after its `#`, or from a file. Any other text gives an error that
 * says what to write.
 */
export const scriptOf = (text: string): either.Either<InvalidOption, Script> =>
  either.tryCatch(
    () => read(text),
    (error) => (error instanceof InvalidOption ? error : new InvalidOption('link', 'cannot be read: copy the whole link')),
  )

const read = (text: string): Script => {
  if (text.length > maxCharacters) throw new InvalidOption('link', `must have at most ${maxCharacters} characters, not ${text.length}`)
  const parts = plainText(text.slice(text.indexOf('#') + 1))
    .split(/[&\n]/)
    .map((part) => part.trim())
    .filter((part) => part !== '')
  const isAction = (part: string): boolean => /^\d/.test(part)
  const given = parts.filter((part) => !isAction(part)).map(readSetting)
  const script: Script = {
    ...defaultScript,
    ...(Object.fromEntries(given) as Partial<Settings>),
    actions: parts
      .filter(isAction)
      .map(readAction)
      .sort((a, b) => a.atMs - b.atMs),
  }
  return checked(script)
}

/** Returns the script, or throws `InvalidOption`. */
const checked = (script: Script): Script => {
  const { electionTimeoutMs, heartbeatMs, actions } = script
  const byText = Object.fromEntries(Object.entries(settings).map(([name, text]) => [text, script[name as keyof Settings]]))
  check(byText as Record<keyof typeof checks, unknown>, checks)
  if (electionTimeoutMs.max > maxRunMs) throw new InvalidOption('timeout', `must end at ${maxRunMs} at the latest`)
  if (heartbeatMs >= electionTimeoutMs.min)
    throw new InvalidOption('heartbeat', `must be below the shortest timeout (${electionTimeoutMs.min}), or it always comes too late`)
  if (actions.length > maxActions) throw new InvalidOption('actions', `must be at most ${maxActions}, not ${actions.length}`)
  return script
}

const readSetting = (part: string): readonly [keyof Settings, string | number | Range] => {
  const [written = '', ...rest] = part.split('=')
  const value = rest.join('=')
  const found = Object.entries(settings).find(([, text]) => text === written)
  if (found === undefined) {
    const known = Object.values(settings).join(', ')
    throw new InvalidOption(shortened(part), `is neither a setting nor an action: write one of ${known}, as in seed=7, or 1200.crash.n1`)
  }
  const [name] = found as [keyof Settings, string]
  if (name === 'rules') return [name, value]
  const numbers = /^(\d{1,16})(?:-(\d{1,16}))?$/.exec(value)
  if (name === 'electionTimeoutMs') {
    if (numbers === null) throw new InvalidOption(shortened(part), 'must be a range of milliseconds, as in timeout=150-300')
    return [name, { min: Number(numbers[1]), max: Number(numbers[2] ?? numbers[1]) }]
  }
  return [name, numbers === null || numbers[2] !== undefined ? shortened(value) : Number(value)]
}

const readAction = (part: string): Action => {
  const [at = '', deed = '', server = '', detail = '', ...more] = part.split(/[.\s]+/)
  const wrong = (reason: string): InvalidOption => new InvalidOption(shortened(part), reason)
  if (!/^\d{1,6}$/.test(at) || Number(at) > maxRunMs) throw wrong(`begins with a time in milliseconds, from 0 to ${maxRunMs}`)
  if (!Object.hasOwn(deeds, deed)) throw wrong(`needs one of these after its time: ${Object.keys(deeds).join(', ')}`)
  if (!/^n[1-9]$/.test(server)) throw wrong(`needs a server from n1 to n${maxServers} after ${deed}`)
  const form = deeds[deed as Deed]
  if (!form.detail.test(detail) || more.length > 0) throw wrong(`must have after ${server}: ${form.says}`)
  return { atMs: Number(at), deed: deed as Deed, server: nodeId(server), detail }
}

/** A part as it is shown in a message. */
const shortened = (part: string): string => (part.length > 40 ? `${part.slice(0, 40)}…` : part)
