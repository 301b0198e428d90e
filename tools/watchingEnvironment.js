import { createHook } from 'node:async_hooks'
import { clearTimeout } from 'node:timers'
import { setImmediate } from 'node:timers/promises'
import Environment from './jestEnvironment.js'

const sockets = new Set(['TCPSERVERWRAP', 'TCPWRAP', 'UDPWRAP'])

/** A shorter timer only waits for the next turn. A longer one only ends a hang, as Jest's limit for a test does. */
const [leastMs, hangMs] = [2, 30_000]

/** Jest's environment, which notes whether a test file depends on real time. */
export default class extends Environment {
  /** An error with the stack of the file's first socket or real timer. Null if it has had none. */
  realUse = null

  #timers = []

  #hook = createHook({
    trackPromises: false,
    init: (_id, type, _trigger, resource) => {
      if (sockets.has(type)) this.realUse ??= new Error('This file uses a real socket')
      if (type === 'Timeout' && this.realUse === null) this.#noteTimer(resource)
    },
  }).enable()

  #noteTimer(timer) {
    if (timer._idleTimeout < leastMs || timer._idleTimeout >= hangMs) return
    const use = new Error('This file uses the real clock')
    if (/jest.(circus|runner|worker|reporters)/.test(use.stack.split('\n').slice(4, 10).join())) return
    this.#timers.push(timer)
    // Nothing waits for a timer that does not keep the process alive.
    process.nextTick(() => timer.hasRef() && (this.realUse ??= use))
  }

  async teardown() {
    // A `close()` that the last test has left unfinished starts a timer only now. The next file must not get the blame.
    await setImmediate()
    this.#hook.disable()
    for (const timer of this.#timers) clearTimeout(timer)
    await super.teardown()
  }
}
