import { inVirtualTime, type MarbleHelpers } from '../streams/testing/marbles.js'

/** Makes marble tests with the given `it`. */
export const marblesWith =
  (it: (title: string, test: () => void) => unknown) =>
  (title: string, run: (helpers: MarbleHelpers) => void): void =>
    void it(title, () => inVirtualTime(run))
