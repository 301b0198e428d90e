import { createHook } from 'node:async_hooks'
import Environment from './jestEnvironment.js'

const sockets = new Set(['TCPSERVERWRAP', 'TCPWRAP', 'UDPWRAP'])

/** A shorter timer only waits for the next turn. A longer one only ends a hang, as Jest's limit for a test does. */
const [leastMs, hangMs] = [2, 30_000]

/** Jest's environment, which notes whether a test file depends on real time. */
export default class extends Environment {
  /** An error with the stack of the file's first socket or real timer. Null if it has had none. */
  realUse = null

  #hook = createHook({
    trackPromises: false,
    init: (_id, type, _trigger, resource) => {
      if (this.realUse !== null) return
      if (sockets.has(type)) this.realUse = new Error('This file uses a real socket')
      if (type === 'Timeout') this.#noteTimer(resource)
    },
  }).enable()

  #noteTimer(timer) {
    if (timer._idleTimeout < leastMs || timer._idleTimeout >= hangMs) return
    const use = new Error('This file uses the real clock')
    if (/jest.(circus|runner|worker|reporters)/.test(use.stack.split('\n').slice(4, 10).join())) return
    // Nothing waits for a timer that does not keep the process alive.
    process.nextTick(() => timer.hasRef() && (this.realUse ??= use))
  }

  async teardown() {
    this.#hook.disable()
    await super.teardown()
  }
}
