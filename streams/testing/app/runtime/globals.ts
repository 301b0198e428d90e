import { createHook } from 'node:async_hooks'
import nodeCrypto from 'node:crypto'
import { syncBuiltinESMExports } from 'node:module'
import nodeTimers from 'node:timers'
import timerPromises from 'node:timers/promises'
import { Subscription } from 'rxjs'
import { type Process, running } from './process.js'
import { delayOf, sleep, timeoutSignal, Timer } from './timers.js'

/*
 * The clocks, timers and random numbers that ordinary code uses. Each call is answered for the simulated process that
 * makes it, and any other caller gets the real thing, such as the test runner. Libraries of fake timers have one clock
 * for all callers, so they can neither end a process nor give it a wrong time.
 */

type Undo = () => void
type Callback = (...args: ReadonlyArray<unknown>) => unknown

const define = (object: object, name: string, descriptor: PropertyDescriptor): Undo => {
  const before = Object.getOwnPropertyDescriptor(object, name)
  Object.defineProperty(object, name, { configurable: true, ...descriptor })
  return () => void (before === undefined ? Reflect.deleteProperty(object, name) : Object.defineProperty(object, name, before))
}

/** Replaces a function for simulated callers. A test environment such as jsdom lacks some. */
const replace = (object: object, name: string, simulated: (caller: Process, ...args: never) => unknown): Undo => {
  if (typeof Reflect.get(object, name) !== 'function') return () => undefined
  const apply = (real: Callback, self: unknown, args: ReadonlyArray<unknown>): unknown => {
    const caller = running.getStore()
    return caller === undefined ? Reflect.apply(real, self, args) : Reflect.apply(simulated, undefined, [caller, ...args])
  }
  return define(object, name, { writable: true, value: new Proxy(Reflect.get(object, name) as Callback, { apply }) })
}

const timers = (): ReadonlyArray<Undo> => [
  ...['setTimeout', 'setInterval'].map((name) =>
    replace(globalThis, name, (caller, ring: Callback, ms: unknown, ...args: unknown[]) => {
      return new Timer(caller, () => ring(...args), delayOf(ms), name === 'setInterval')
    }),
  ),
  replace(globalThis, 'setImmediate', (caller, ring: Callback, ...args: unknown[]) => new Timer(caller, () => ring(...args), 0)),
  ...['clearTimeout', 'clearInterval', 'clearImmediate'].map((name) =>
    replace(globalThis, name, (caller, handle: unknown) => void Timer.of(caller, handle)?.close()),
  ),
  replace(timerPromises, 'setTimeout', sleep),
  replace(AbortSignal, 'timeout', timeoutSignal),
]

const clocks = (): ReadonlyArray<Undo> => {
  const dates: ProxyHandler<DateConstructor> = {
    construct: (real, args, target) => Reflect.construct(real, args.length === 0 ? [real.now()] : args, target) as Date,
    apply: (real) => new real(real.now()).toString(),
  }
  return [
    replace(Date, 'now', ({ scheduler }) => scheduler.wallNow()),
    define(globalThis, 'Date', { writable: true, value: new Proxy(Date, dates) }),
    replace(performance, 'now', ({ scheduler }) => scheduler.now()),
  ]
}

const uuid = ({ random }: Process): string =>
  'xxxxxxxx-xxxx-4xxx-yxxx-xxxxxxxxxxxx'.replace(/[xy]/g, (x) => Math.floor(x === 'x' ? random() * 16 : 8 + random() * 4).toString(16))

const randomValues = ({ random }: Process, array: ArrayBufferView): ArrayBufferView => {
  const bytes = new Uint8Array(array.buffer, array.byteOffset, array.byteLength)
  bytes.set(bytes.map(() => random() * 256))
  return array
}

const randomness = (): ReadonlyArray<Undo> => [
  replace(Math, 'random', ({ random }) => random()),
  replace(crypto, 'randomUUID', uuid),
  replace(crypto, 'getRandomValues', randomValues),
  replace(nodeCrypto, 'randomUUID', uuid),
]

/** Warnings become lines of the story. Other output is real I/O, for which nothing waits. */
const output = (): ReadonlyArray<Undo> => [
  replace(console, 'warn', ({ name, run }, ...args: unknown[]) => run.story.warn(name, args.map(String).join(' '))),
  ...(['log', 'info', 'debug', 'error', 'table', 'dir'] as const).map((name) =>
    replace(console, name, (_, ...args: unknown[]) => running.run(undefined, () => (console[name] as Callback)(...args))),
  ),
]

const ofBrowsers = (): ReadonlyArray<Undo> =>
  ['indexedDB', 'IDBKeyRange', 'navigator'].map((name) => {
    const real: unknown = Reflect.get(globalThis, name)
    return define(globalThis, name, { get: () => running.getStore()?.globals[name] ?? real })
  })

const realWork: ReadonlyArray<readonly [resource: RegExp, what: string]> = [
  [/^(FSREQ|FILEHANDLE)/, 'a file'],
  [/^(TCP|UDP|PIPECONNECT|GETADDRINFO|QUERYWRAP)/, 'the network'],
  [/^(PROCESSWRAP|WORKER)$/, 'another process or thread'],
  [/^(Timeout|Immediate)$/, 'a real timer (call the global `setTimeout`, and keep no copy of it)'],
]

const refuse = ({ name, run }: Process, what: string): void =>
  run.story.fail(
    'real I/O',
    `${name} waits for ${what}. No seed can repeat that: give the application a fake.`,
    new Error('It began here.'),
  )

const realInputAndOutput = (): ReadonlyArray<Undo> => {
  /** Hashes and compression are real work only if they call back later. */
  const computing = new Map<number, Process>()
  const hook = createHook({
    init: (id, resource) => {
      const caller = resource === 'PROMISE' || resource === 'TickObject' ? undefined : running.getStore()
      if (caller === undefined) return
      const what = realWork.find(([pattern]) => pattern.test(resource))?.[1]
      if (what !== undefined) refuse(caller, what)
      else if (/^(?!HTTP)\w+REQUEST$|^ZLIB$/.test(resource)) computing.set(id, caller)
    },
    before: (id) => {
      if (computing.has(id)) refuse(computing.get(id)!, "a result from Node's thread pool")
    },
  }).enable()
  return [() => void hook.disable(), replace(globalThis, 'fetch', (caller) => new Promise(() => refuse(caller, '`fetch`')))]
}

/**
 * `mock.timers` of `node:test` puts bound methods into Node's modules. They would stop the run, and
 * `syncBuiltinESMExports` would leave them in the imports of all later tests.
 */
const refuseMockedTimers = (): void => {
  if ([nodeTimers.setTimeout, nodeTimers.setInterval, nodeTimers.setImmediate].some(({ name }) => name.startsWith('bound ')))
    throw new Error("simulateStore has its own clocks, and Node's timers are mocked. Call `mock.timers.reset()` before it.")
}

let runs = 0
let installed = Subscription.EMPTY

/** Puts everything back after the last of the runs that overlap, also after a throw. */
export const withSimulatedGlobals = async <T>(run: () => Promise<T>): Promise<T> => {
  refuseMockedTimers()
  try {
    if (runs++ === 0) {
      installed = new Subscription(() => running.disable())
      for (const install of [timers, clocks, randomness, output, ofBrowsers, realInputAndOutput])
        for (const undo of install()) installed.add(undo)
      installed.add(syncBuiltinESMExports)
      syncBuiltinESMExports()
    }
    return await run()
  } finally {
    if (--runs === 0) installed.unsubscribe()
  }
}
