import { appendFileSync } from 'node:fs'
import { relative } from 'node:path'
import { performance } from 'node:perf_hooks'
import Environment from './watchingEnvironment.js'

/** The environment of `npm run harness -- test-lists`. It adds a line for each test file to the file that `MEASURED` names. */
export default class extends Environment {
  #begunMs = performance.now()
  #path

  constructor(config, context) {
    super(config, context)
    this.#path = relative(config.projectConfig.rootDir, context.testPath)
  }

  async teardown() {
    await super.teardown()
    const measured = { path: this.#path, ms: Math.round(performance.now() - this.#begunMs), isReal: this.realUse !== null }
    appendFileSync(process.env.MEASURED, `${JSON.stringify(measured)}\n`)
  }
}
