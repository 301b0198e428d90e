import { appendFileSync } from 'node:fs'
import { relative } from 'node:path'
import Environment from './watchingEnvironment.js'

/** The environment of `npm run harness -- test-lists`. It adds a line for each test file to the file that `MEASURED` names. */
export default class extends Environment {
  #usageBefore = process.cpuUsage()
  #path

  constructor(config, context) {
    super(config, context)
    this.#path = relative(config.projectConfig.rootDir, context.testPath)
  }

  async teardown() {
    await super.teardown()
    const { user, system } = process.cpuUsage(this.#usageBefore)
    const measured = { path: this.#path, seconds: (user + system) / 1e6, isReal: this.realUse !== null }
    appendFileSync(process.env.MEASURED, `${JSON.stringify(measured)}\n`)
  }
}
