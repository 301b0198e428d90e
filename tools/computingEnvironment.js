import Environment from './watchingEnvironment.js'

const advice = 'Give it a VirtualScheduler and a memoryNetwork, or take it out of test/computing.txt.'

/** The environment of the files in test/computing.txt. They run on busy cores, so one that depends on real time fails. */
export default class extends Environment {
  handleTestEvent({ name }, { unhandledErrors }) {
    if (name !== 'run_finish' || this.realUse === null) return
    const { message, stack } = this.realUse
    unhandledErrors.push(Object.assign(this.realUse, { stack: stack.replace(message, `${message}. ${advice}`) }))
  }
}
