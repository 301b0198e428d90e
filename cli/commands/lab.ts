import { either } from 'fp-ts'
import { resolve } from 'node:path'
import { lastValueFrom, takeUntil, tap } from 'rxjs'
import type { Command, CommandCall } from '../command.js'
import { done, interrupted, type CliOutcome, refused } from '../outcome.js'
import type { Report } from '../lab/inWorker.js'
import { judge } from '../lab/judge.js'
import { commandFor, labSettings, type LabSettings } from '../lab/options.js'
import { LabReporter } from '../lab/reporter.js'
import { greatest, heading, row } from '../lab/table.js'
import { javaScriptOf, type Module } from '../lab/typescript.js'
import { count, counted } from '../view/format.js'
import { printLine } from '../view/paint.js'

/** `rxraft lab`: does a Raft behave as the lab asks? */
export const lab: Command = async (call) => {
  const settings = labSettings(call)
  if (either.isLeft(settings)) return settings.left
  const { make, kv, shards, seeds } = settings.right
  const modules: Module[] = []
  const urlOf = async (file: string | null): Promise<string | null> => {
    if (file === null) return null
    const module = await javaScriptOf(resolve(file))
    modules.push(module)
    return module.url
  }
  try {
    const files = { make: await urlOf(make), kv: await urlOf(kv?.file ?? null), shards: await urlOf(shards?.file ?? null) }
    return await (seeds === null ? once : sweep)(settings.right, files, call)
  } finally {
    for (const module of modules) module.remove()
  }
}

type Way = (settings: LabSettings, files: Parameters<typeof judge>[1], call: CommandCall) => Promise<CliOutcome>

const secondsSince = (startMs: number): number => Math.round(performance.now() - startMs) / 1_000

/** Each behaviour once, as a table. */
const once: Way = async (settings, files, { io, json }) => {
  const startMs = performance.now()
  const reporter = new LabReporter(settings, json ? io.stderr : io.stdout, io.env['NO_COLOR'] === undefined)
  const results = new Map<string, Report['result']>()
  const add = (report: Report): void => {
    results.set(report.name, report.result)
    reporter.add(report)
  }
  await lastValueFrom(judge(settings, files).pipe(tap(add), takeUntil(io.interrupt$)), { defaultValue: null })
  const { behaviours, seed } = settings
  if (results.size < behaviours.length) return interrupted
  reporter.end()
  const seconds = secondsSince(startMs)
  const tests = behaviours.map(({ name }) => {
    const { warnings: _, ...result } = results.get(name)!
    return result
  })
  const holds = tests.filter(({ ok }) => ok).length
  const labSeconds = tests.reduce((sum, result) => sum + result.seconds, 0)
  const clock = settings.isReal ? 'on the real clock' : 'in virtual time'
  const summary = `${holds} of ${counted(tests.length, 'behaviour')} hold ${clock}, seed ${seed}: ${labSeconds.toFixed(1)} s of the lab in ${seconds.toFixed(1)} s`
  return holds === tests.length ? done({ seconds, tests }, `\n${summary}\n`) : refused('Misbehaves', summary, { seconds, tests })
}

/** Each behaviour with many seeds: the failures, and the greatest metrics. */
const sweep: Way = async (settings, files, { io, json }) => {
  const startMs = performance.now()
  const { behaviours, seeds, seed } = settings
  const runs = behaviours.length * seeds!
  const highest = new Map<string, Report['result']>()
  const failures: { readonly name: string; readonly seed: number; readonly failure: string; readonly again: string }[] = []
  let ran = 0
  const add = ({ name, seed: of, result }: Report): void => {
    ran++
    highest.set(name, greatest(highest.get(name) ?? result, result))
    if (result.failure !== null) {
      const again = commandFor(settings, [name], of)
      failures.push({ name, seed: of, failure: result.failure, again })
      io.stderr.write(`${name}, seed ${of}: ${result.failure}\n  ${again}\n`)
    }
    if (ran % Math.ceil(runs / 20) === 0)
      io.stderr.write(`${count(ran)} of ${count(runs)} runs in ${secondsSince(startMs)} s, ${counted(failures.length, 'failure')}\n`)
  }
  await lastValueFrom(judge(settings, files).pipe(tap(add), takeUntil(io.interrupt$)), { defaultValue: null })
  if (ran < runs) return interrupted
  const output = json ? io.stderr : io.stdout
  output.write(`The greatest figures of seeds ${seed} to ${seed + seeds! - 1}:\n`)
  for (const line of [heading, ...behaviours.map((behaviour) => row(behaviour, highest.get(behaviour.name)!))])
    output.write(`${printLine(line, false)}\n`)
  const details = { seconds: secondsSince(startMs), seeds: seeds!, runs, failures }
  const summary = `${counted(failures.length, 'failure')} in ${count(runs)} runs, ${details.seconds} s`
  return failures.length === 0 ? done(details, `\n${summary}\n`) : refused('Misbehaves', summary, details)
}
