import { from, map } from 'rxjs'
import type { Recovered } from '../../../src/raft/state/server.js'
import type { OpenStorage, Storage } from '../../../streams/storage/storage.js'
import type { TestIt } from '../../../streams/testing/conformance/testIt.js'

/**
 * The reason for which the test with this sentence fails; null if it passes. `suite` gets an `it` that only collects.
 */
export const failureOf = async (suite: (it: TestIt) => void, sentence: string): Promise<string | null> => {
  const tests = new Map<string, () => Promise<void>>()
  suite((sentence, test) => tests.set(sentence, test))
  const found = [...tests].filter(([known]) => known.startsWith(sentence)).map(([, test]) => test)
  if (found.length !== 1) throw new Error(`${found.length} tests begin with "${sentence}"`)
  return reasonOf(found[0]!)
}

/** The reason of the first test that fails; null if all pass. */
export const firstFailureOf = async (suite: (it: TestIt) => void): Promise<string | null> => {
  const tests: (() => Promise<void>)[] = []
  suite((_, test) => tests.push(test))
  let reason: string | null = null
  for (const test of tests) reason ??= await reasonOf(test)
  return reason
}

const reasonOf = (test: () => Promise<void>): Promise<string | null> =>
  test().then(
    () => null,
    (error: unknown) => (error instanceof Error ? error.message : JSON.stringify(error)),
  )

/** The same storage, with another behaviour while it is open. */
export const opening = (storage: Storage, changed: (open: OpenStorage) => Partial<OpenStorage>): Storage => ({
  open: () => from(storage.open()).pipe(map((open) => ({ ...open, ...changed(open) }))),
})

/** The same storage, which finds another state. */
export const finding = (storage: Storage, changed: (recovered: Recovered) => Partial<Recovered>): Storage =>
  opening(storage, ({ recovered }) => ({ recovered: { ...recovered, ...changed(recovered) } }))
