import Environment from '../../../tools/jestEnvironment.js'

/** Ends the process at the first failure: the mutant is noticed, and what other tests say of it does not matter. */
export default class extends Environment {
  handleTestEvent({ name, test }) {
    if (name === 'test_done' && test.errors.length > 0) process.exit(1)
  }
}
