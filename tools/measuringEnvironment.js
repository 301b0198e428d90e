/** The environment of `npm run harness -- quick-tests`. It adds a line for each test file to the file that `MEASURED` names. */
import { createHook } from 'node:async_hooks'
import { appendFileSync } from 'node:fs'
import { relative } from 'node:path'
import Environment from './jestEnvironment.js'

const sockets = new Set(['TCPSERVERWRAP', 'TCPWRAP', 'PIPEWRAP', 'PROCESSWRAP', 'WORKER', 'MESSAGEPORT'])
/** Jest has a timer of its own for each test. */
const isOfJest = () => /jest-(circus|runner|worker)/.test(new Error().stack.split('\n').slice(4, 10).join())

export default class extends Environment {
  #begun = process.cpuUsage()
  #isReal = false
  #hook = createHook({ init: (_, type) => (this.#isReal ||= sockets.has(type) || (type === 'Timeout' && !isOfJest())) }).enable()
  #path

  constructor(config, context) {
    super(config, context)
    this.#path = relative(config.projectConfig.rootDir, context.testPath)
  }

  async teardown() {
    this.#hook.disable()
    await super.teardown()
    const { user, system } = process.cpuUsage(this.#begun)
    appendFileSync(process.env.MEASURED, `${JSON.stringify({ path: this.#path, cpuMs: (user + system) / 1_000, isReal: this.#isReal })}\n`)
  }
}
