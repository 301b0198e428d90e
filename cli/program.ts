import { type Argument, Command as Commander, CommanderError, Option } from 'commander'
import type { Command, CommandCall, CommandSpec } from './command.js'
import { type Described, described, flagOf, type SettingName, settingNames } from './config/names.js'
import { nameHere } from './etcdctl.js'
import type { Io } from './io.js'
import { exitCodeOf, type CliOutcome, unansweredCode, unknownCode, usage } from './outcome.js'
import { specs } from './specs/all.js'

/** A server words its refusals for any client. This one has flags for what they ask. */
const withFlags = (message: string): string => {
  if (message.includes('say who you are')) return `${message} Use --token or --user.`
  return message.includes('asks for a certificate') ? `${message} Use --cert and --key.` : message
}

const exits = `
Exit codes: 0 done, 1 refused, 2 usage, 3 outcome unknown (it may have been done), 4 no such key, 5 no server answers.
Settings come from rxraft.config.json, then RXRAFT_* (RXRAFT_PORT_BASE is --port-base), then flags.`

/**
 * The command in the command line. Null if the user only asked for help, which was printed. `begins` is called with the
 * command before it runs. Without `io` it uses that of the process.
 */
export const run = async (
  argv: ReadonlyArray<string>,
  version: string,
  begins: (spec: CommandSpec) => void,
  io?: Io,
): Promise<CliOutcome | null> => {
  let outcome: CliOutcome | null = null
  const program = new Commander('rxraft')
    .description('Operates the replicas of `openStore` and `openRaft`, and runs a replicated key/value store.')
    .version(version, '-v, --version')
    .exitOverride()
    .configureOutput({
      writeOut: (text) => void process.stdout.write(text),
      writeErr: (text) => void process.stderr.write(text),
      outputError: () => undefined,
    })
    .configureHelp({ subcommandTerm: (command) => [command.name(), ...command.registeredArguments.map(termOf)].join(' ') })
    .addHelpText('after', exits)
  for (const spec of specs) {
    add(program, spec).action(async (...args: ReadonlyArray<unknown>) => {
      begins(spec)
      outcome = await call(spec, args, io)
    })
  }
  try {
    await program.parseAsync([...argv], { from: 'user' })
    return outcome === null ? null : named(outcome, argv)
  } catch (error) {
    if (!(error instanceof CommanderError)) throw error
    return error.exitCode === 0 ? null : named(misunderstood(error, argv), argv)
  }
}

/** If the unknown command is one of etcdctl, the message gives our name for it. */
const named = (outcome: CliOutcome, argv: ReadonlyArray<string>): CliOutcome => {
  const hint = outcome._tag === 'Usage' ? nameHere(argv) : null
  return outcome._tag === 'Done' || hint === null ? outcome : { ...outcome, message: `${outcome.message}\n${hint}` }
}

/** Commander printed help because no command was given. */
const misunderstood = ({ code, message }: CommanderError, [first, second]: ReadonlyArray<string>): CliOutcome => {
  if (code === 'commander.help')
    return usage('Usage', first === 'help' && second !== undefined ? `There is no command ${second}.` : 'Say which command.')
  const command = specs.some((spec) => spec.usage.split(' ')[0] === first) ? `${first ?? ''} ` : ''
  const mistake = message.replace(/^error: |\.$/g, '').replace(/\s+/g, ' ')
  return usage('Usage', `${mistake}; see \`rxraft ${command}--help\``)
}

const termOf = (argument: Argument): string => (argument.required ? `<${argument.name()}>` : `[${argument.name()}]`)

const add = (program: Commander, { usage, summary, notes, examples, settings, options }: CommandSpec): Commander => {
  const command = program
    .command(usage)
    .summary(summary)
    .description([`${summary[0]?.toUpperCase() ?? ''}${summary.slice(1)}.`, ...notes].join('\n'))
  for (const [flags, help] of options) command.option(flags, help)
  for (const name of settings) {
    const { value, help, isOn = false }: Described = described[name]
    if (!isOn) command.option(value === null ? flagOf(name) : `${flagOf(name)} <${value}>`, help)
    // With both flags, commander sets no value of its own, so the environment and the file count.
    else command.addOption(new Option(flagOf(name)).hideHelp()).option(flagOf(name).replace('--', '--no-'), help)
  }
  return command
    .option('--config <FILE>', 'settings (default: rxraft.config.json, where there is one)')
    .option('--json', 'one line of JSON, last, on stdout; everything else on stderr')
    .addHelpText('after', `\nExamples:\n${examples.map((example) => `  $ ${example}`).join('\n')}`)
}

/** Commander passes the arguments, then the options, then itself. */
const call = async (spec: CommandSpec, parsed: ReadonlyArray<unknown>, given?: Io): Promise<CliOutcome> => {
  const args = parsed
    .slice(0, -2)
    .flat()
    .filter((arg): arg is string => typeof arg === 'string')
  const options = parsed.at(-2) as CommandCall['options']
  const { settingsFor } = await import('./config/load.js')
  const { refusedBy } = await import('./commandError.js')
  const io = given ?? (await import('./io.js')).processIo()
  const settings = await settingsFor({ file: textOf(options['config']), env: io.env, flags: flagsIn(options) })
  if (settings._tag === 'Left') {
    const mayMeanReplicas = spec.loadForReplicas !== undefined && options['peers'] !== undefined
    return usage('Configuration', [...settings.left, ...(mayMeanReplicas ? [useReplicas] : [])].join('\n'))
  }
  const call = { args, options, settings: settings.right, json: options['json'] === true, io }
  try {
    if (spec.loadForReplicas !== undefined) {
      const choice = (await import('./replicas/choice.js')).isForReplicas(call)
      if (choice !== false) return choice === true ? await (await spec.loadForReplicas())(call) : choice
    }
    const outcome = await asUser(spec, await spec.load(), call)
    const isUnanswered = spec.settings.includes('endpoints') && [unansweredCode, unknownCode].includes(exitCodeOf(outcome))
    if (outcome._tag === 'Done') return outcome
    if (!isUnanswered) return { ...outcome, message: withFlags(outcome.message) }
    const { schemeHint } = await import('./client/schemes.js')
    const sentences = [outcome.message, await schemeHint(settings.right), replicasHint(spec, call, outcome.reason)]
    return { ...outcome, message: sentences.filter((sentence) => sentence !== null).join(' ') }
  } catch (error) {
    return refusedBy(error)
  }
}

const useReplicas = 'For `openStore` and `openRaft`, give their `peers` in --replicas.'

/** Replicas do not speak HTTP, so they look like servers that do not answer. */
const replicasHint = ({ loadForReplicas }: CommandSpec, { settings }: CommandCall, reason: string): string | null => {
  if (reason !== 'Unavailable') return null
  if (loadForReplicas !== undefined) return useReplicas
  return settings.replicas === undefined ? null : 'This command does not ask replicas: they have `rxraft state`, `follow` and `dispatch`.'
}

const asUser = async (spec: CommandSpec, command: Command, call: CommandCall): Promise<CliOutcome> => {
  if (call.settings.user === undefined || !spec.settings.includes('user')) return command(call)
  const { loggedIn } = await import('./client/loggedIn.js')
  const known = await loggedIn(call.settings, call.io)
  return known._tag === 'Left' ? known.left : command({ ...call, settings: known.right })
}

const textOf = (option: string | boolean | undefined): string | undefined => (typeof option === 'string' ? option : undefined)

const flagsIn = (options: Readonly<Record<string, string | boolean | undefined>>): Partial<Record<SettingName, string>> =>
  Object.fromEntries(settingNames.flatMap((name) => (options[name] === undefined ? [] : [[name, String(options[name])]])))
