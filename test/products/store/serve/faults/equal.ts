import assert from 'node:assert'

/** Compares as JSON, because under jest equal values may have the prototypes of different realms. */
export const equal = (actual: unknown, expected: unknown): void => assert.strictEqual(JSON.stringify(actual), JSON.stringify(expected))
