import { either } from 'fp-ts'
import { writeFile } from 'node:fs/promises'
import { allChecks } from '../../streams/testing/checkers/all.js'
import { Checks, type Violation } from '../../streams/testing/checkers/checker.js'
import { toNdjson } from '../../streams/testing/trace/line.js'
import { wholeOption } from '../client/values.js'
import { endpointsOf } from '../client/withClient.js'
import type { Command, CommandCall } from '../command.js'
import { type Collected, fromServers, inDirectories, type Part } from '../incident/rings.js'
import { type Election, electionsIn, failuresIn, type TimelineRun, sentencesOf, slownessIn } from '../incident/timeline.js'
import { summarize, type IncidentSummary } from '../incident/summary.js'
import { linesOf, stepsWithin, type Window, type WindowStep } from '../incident/window.js'
import { isForReplicas } from '../replicas/choice.js'
import { listed } from '../view/directory.js'
import { done, type CliOutcome, refused, usage } from '../outcome.js'

/** How much is shown around an election. */
const aroundMs = 1_000
/** A page can still show so many. */
const maxSteps = 50_000

const nameDirectories =
  'Replicas do not send their steps. Name their data directories, or copies of them, also while they run: rxraft incident /data'

/** `rxraft incident`: what happened in a cluster, from the last steps of its servers. */
export const incident: Command = async (call) => {
  const { args, settings, options } = call
  if (args.length === 0 && isForReplicas(call) === true) return usage('Usage', nameDirectories)
  const collected = args.length > 0 ? inDirectories(args) : await fromServers(settings, endpointsOf(settings))
  const parts = collected.parts
    .filter(({ group }) => settings.group === undefined || group === settings.group)
    .sort((a, b) => a.wallMs - b.wallMs)
  if (parts.length === 0) return noSteps(collected)
  const summary = summarize(parts)
  const elections = electionsIn(summary.happened, summary.runs)
  const window = windowIn(call, summary, elections)
  if (either.isLeft(window)) return window.left
  const isChecked = options['check'] === true
  const { group, steps, violations } = shownOf({ parts, summary, elections, window: window.right, isChecked })
  if (steps.length === 0) return refused('NoSteps', nothingThen(window.right))
  const file =
    typeof options['out'] === 'string'
      ? options['out']
      : `incident-${new Date(window.right.from).toISOString().replace(/[:.]/g, '-')}.ndjson`
  try {
    await writeFile(file, toNdjson(linesOf(steps)))
  } catch (error) {
    return refused('NotWritten', `${file} cannot be written (${(error as Error).message}): name another file with --out.`)
  }
  const isSeveral = parts.some((part) => part.group !== group)
  const text = [
    ...collected.missing,
    ...summary.warnings,
    ...coveredBy(summary.runs),
    ...(summary.absent.length === 0
      ? []
      : [
          `There are no steps of ${listed(summary.absent)}. Add ${args.length > 0 ? 'a data directory' : 'an address to --endpoints, or name data directories'}.`,
        ]),
    '',
    ...timelineOf(summary, elections),
    '',
    `${file} has ${steps.length.toLocaleString('en')} steps${isSeveral ? ` of group ${group}` : ''}: open it in the playground, or draw it with \`rxraft draw ${file}\`.`,
    ...(isSeveral ? ['For another group, add --group.'] : []),
    ...(isChecked && violations.length === 0 ? [`No property of Raft is broken in ${isSeveral ? 'any group' : 'them'}.`] : []),
    '',
  ].join('\n')
  const details = {
    file,
    group,
    steps: steps.length,
    elections: elections.map((election) => election.text),
    violations: violations.map(({ message }) => message),
  }
  return violations.length === 0
    ? done(details, text)
    : refused('Violated', `${text}${violations.map(({ name, message }) => `${name}: ${message}`).join('\n')}`, details)
}

interface Asked {
  readonly parts: ReadonlyArray<Part>
  readonly summary: IncidentSummary
  readonly elections: ReadonlyArray<Election>
  readonly window: Window
  readonly isChecked: boolean
}

/** A picture has one group: the first in which a property is broken, else that of the last election in the window. */
const shownOf = ({ parts, summary, elections, window, isChecked }: Asked) => {
  const groups = [...new Set(parts.map(({ group }) => group))]
  const stepsOf = (one: number): ReadonlyArray<WindowStep> => {
    const ofGroup = parts.filter(({ group }) => group === one)
    return stepsWithin(ofGroup, summary.offsets, window).slice(-maxSteps)
  }
  const broken = isChecked ? groups.flatMap((group) => violationsIn(stepsOf(group)).map((violation) => ({ group, violation }))) : []
  const last = elections.findLast(({ from, until }) => from <= window.until && (until ?? window.until) >= window.from)
  const group = (broken[0] ?? last)?.group ?? groups[0]!
  return { group, steps: stepsOf(group), violations: broken.map(({ violation }) => violation) }
}

const nothingThen = ({ from, until }: Window): string =>
  `No server recorded steps from ${new Date(from).toISOString()} to ${new Date(until).toISOString()}. A server whose disk was full records nothing for a minute. Choose another time with --at.`

const noSteps = ({ missing, parts }: Collected): CliOutcome =>
  refused(
    'NoSteps',
    parts.length > 0
      ? `There are no steps of this group, but of ${[...new Set(parts.map(({ group }) => group))].sort((a, b) => a - b).join(', ')}.`
      : [
          ...missing,
          'Name data directories, or servers of `rxraft serve` with --endpoints. Servers record their last steps unless --recorder-bytes (option recorderBytes) is 0.',
        ].join('\n'),
  )

/** The time around `--at`, otherwise around the last election, otherwise the end. */
const windowIn = (call: CommandCall, { runs }: IncidentSummary, elections: ReadonlyArray<Election>): either.Either<CliOutcome, Window> => {
  const spanMs = wholeOption(call, 'spanMs', 10_000)
  if (either.isLeft(spanMs)) return spanMs
  const end = Math.max(...runs.map(({ until }) => until))
  const around = (moment: number): Window => ({ from: moment - spanMs.right / 2, until: moment + spanMs.right / 2 })
  const { at } = call.options
  if (typeof at === 'string') {
    const day = new Date(end).toISOString().slice(0, 11)
    const moment = Date.parse(/^\d{2}:\d{2}/.test(at) ? `${day}${at}Z` : at)
    return Number.isNaN(moment)
      ? either.left(usage('Usage', `--at is a time in UTC such as 03:12:04 or 2026-12-24T03:12:04Z, not ${at}`))
      : either.right(around(moment))
  }
  const last = elections.at(-1)
  if (last === undefined) return either.right({ from: end - spanMs.right, until: end })
  const isSpanGiven = call.options['spanMs'] !== undefined
  return either.right(isSpanGiven ? around(last.from) : { from: last.from - aroundMs, until: (last.until ?? end) + aroundMs })
}

/** Steps are missing while a recorder pauses, and the last ones before a kill. Then the server is known anew. */
const violationsIn = (steps: ReadonlyArray<WindowStep>): ReadonlyArray<Violation> => {
  const checks = new Checks(allChecks)
  return steps.flatMap(({ step, at, first, missed }) => {
    if (first !== null) checks.record.forget(step.after.id)
    if (missed !== null) checks.record.forget(missed)
    return checks.see({ ...step, at }) ?? []
  })
}

/** For each process, the time in which the steps of all its groups are here. */
const coveredBy = (runs: ReadonlyArray<TimelineRun>): ReadonlyArray<string> => {
  const moment = (at: number): string => new Date(at).toISOString().slice(0, 19).replace('T', ' ')
  return [...new Set(runs.map(({ run }) => run))].map((run) => {
    const groups = runs.filter((one) => one.run === run)
    const cut = groups.filter(({ isWhole }) => !isWhole)
    const from = cut.length > 0 ? Math.max(...cut.map((one) => one.from)) : Math.min(...groups.map((one) => one.from))
    return `${groups[0]!.id}: ${moment(from)} to ${moment(Math.max(...groups.map(({ until }) => until)))} UTC`
  })
}

const timelineOf = ({ happened }: IncidentSummary, elections: ReadonlyArray<Election>): ReadonlyArray<string> => {
  const timeline = [...sentencesOf(elections), ...slownessIn(happened), ...failuresIn(happened)].sort((a, b) => a.at - b.at)
  return timeline.length === 0 ? ['Nothing was slow, and no election took place.'] : timeline.map(({ text }) => text)
}
