import { newestLogFormat } from '../../src/values/formats.js'

/** The first message of a new page with one slice. */
export const helloOf = (token: string, slice: string): object => ({
  _tag: 'Hello',
  format: 1,
  token,
  session: null,
  has: null,
  proof: null,
  slices: [slice],
  logFormat: newestLogFormat,
  inherits: false,
})
