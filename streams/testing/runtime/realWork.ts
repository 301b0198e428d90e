import { createHook } from 'node:async_hooks'
import fs from 'node:fs'
import { adoptImmediate, adoptTimeout } from './adopt.js'
import { type Process, running } from './process.js'
import { type ReplacedCall, type Callback, replace, type Undo } from './replace.js'
import { Timer } from './timers.js'

/** Writes to the standard output or error at once, as a logger asks for it. Any other file is real work. */
const write = ({ caller, real }: ReplacedCall, descriptor: number, ...args: unknown[]): unknown => {
  if (descriptor !== 1 && descriptor !== 2) return real(descriptor, ...args)
  const callback = args.pop() as Callback
  const written = (): ReadonlyArray<unknown> => {
    try {
      return [null, (fs.writeSync as Callback)(descriptor, ...args), args[0]]
    } catch (error) {
      return [error]
    }
  }
  const result = written()
  return void new Timer(caller, () => callback(...result), 0)
}

/** Warnings become lines of the story. Other output is real, and nothing waits for it. */
export const output = (): ReadonlyArray<Undo> => [
  replace(console, 'warn', ({ caller: { name, run } }, ...args: unknown[]) => run.story.warn(name, args.map(String).join(' '))),
  ...['log', 'info', 'debug', 'error', 'table', 'dir'].map((name) =>
    replace(console, name, ({ real }, ...args: unknown[]) => running.run(undefined, () => real(...args))),
  ),
  replace(fs, 'write', write),
]

const kinds: ReadonlyArray<readonly [resource: RegExp, what: string]> = [
  [/^(FSREQ|FILEHANDLE)/, 'a file (a logger may write to the standard output)'],
  [/^(TCP|UDP|PIPECONNECT|GETADDRINFO|QUERYWRAP)/, 'the network'],
  [/^(PROCESSWRAP|WORKER)$/, 'another process or thread'],
]

const refuse = ({ name, run }: Process, what: string): void =>
  run.story.fail(
    'real I/O',
    `${name} waits for ${what}. No seed can repeat that: give the application a fake.`,
    new Error('It began here.'),
  )

/** Watches what simulated processes begin in Node. A timer becomes a simulated one, and other work fails the run. */
export const realWork = (): ReadonlyArray<Undo> => {
  /** Hashes and compression are real work only if they call back later. */
  const computing = new Map<number, Process>()
  const hook = createHook({
    init: (id, kind, _, resource) => {
      const caller = kind === 'PROMISE' || kind === 'TickObject' ? undefined : running.getStore()
      if (caller === undefined) return
      if (kind === 'Timeout') return adoptTimeout(caller, resource)
      if (kind === 'Immediate') return adoptImmediate(caller, resource)
      const what = kinds.find(([pattern]) => pattern.test(kind))?.[1]
      if (what !== undefined) refuse(caller, what)
      else if (/^(?!HTTP)\w+REQUEST$|^ZLIB$/.test(kind)) computing.set(id, caller)
    },
    before: (id) => {
      if (computing.has(id)) refuse(computing.get(id)!, "a result from Node's thread pool")
    },
  }).enable()
  return [() => void hook.disable(), replace(globalThis, 'fetch', ({ caller }) => new Promise(() => refuse(caller, '`fetch`')))]
}
