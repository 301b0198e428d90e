import { InvalidOption } from '../../src/options/invalidOption.js'

/** Checks limits by their names. Nothing ever reaches a limit that is not a number, so its check would always pass. */
export const checkLimits = (limits: Readonly<Record<string, unknown>>): void => {
  for (const [name, value] of Object.entries(limits))
    if (typeof value !== 'number' || !(value >= 0)) throw new InvalidOption(name, `must be a number from 0 on, not ${String(value)}`)
}
