/*
 * The size of a state, in bytes. It follows the memory that the state takes, but it is the same on every server: a
 * command is refused by it, so these numbers are part of the log's format.
 */

/** An object or an array without its parts. */
export const containerBytes = 32

/** A number, a boolean or null. */
export const scalarBytes = 8

/** One character outside of Latin-1 makes an engine keep all characters of a text in two bytes. */
export const widthOf = (text: string): number => (/[\u0100-\uffff]/.test(text) ? 2 : 1)

export const bytesOfText = (text: string, width = widthOf(text)): number => 24 + text.length * width

/** A `Uint8Array` is two objects beside its bytes. */
export const bytesOfBytes = ({ length }: Pick<Uint8Array, 'length'>): number => 128 + length

export const inMiB = (bytes: number): string => `${Number((bytes / 2 ** 20).toPrecision(3))} MiB`

/** The problem of a command that would take the state beyond its limit. */
export const stateIsFull = 'The command would take the state beyond maxStateBytes: add less, make room, or raise that option.'

/** The problem of a migration whose result exceeds that limit. */
export const resultIsTooLarge = 'The migrated state would be larger than maxStateBytes: delete something, or raise that option.'
