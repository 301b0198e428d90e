import { isNativeError } from 'node:util/types'

const maxFrames = 3
const maxFrameLength = 300
const unreadable = 'a value without a readable stack'

/**
 * The class of an error and its place in the code. The message is left out: it may quote a user's data, and no erasure
 * reaches a log or the flight recorder (docs/erasure.md). Never throws.
 */
export const describeThrown = (thrown: unknown): string => {
  try {
    // A thrown payload may have fields with the names of an error's fields.
    if (!isNativeError(thrown) && !(thrown instanceof Error)) return unreadable
    const { stack, message } = thrown
    const { name } = (Object.getPrototypeOf(thrown) as Error).constructor
    const frames = framesIn(stack!, message)
    const own = frames.filter((frame) => !/[/\\]node_modules[/\\]|(^|\()node:/.test(frame))
    const place = (own.length > 0 ? own : frames).slice(0, maxFrames).join(', called from ')
    return place === '' ? name : `${name} at ${place}`
  } catch {
    return unreadable
  }
}

/** The frames of an error follow each other without a gap. What comes after them, such as a cause, is not its place. */
const firstRunOfFrames = /(\n {4}at .*)+/

/**
 * A stack begins with the message, whose lines may look like frames. They stay if the program has changed the message
 * since, but a real frame has a path. Its `[as …]` is the key by which a function was called, which may be a user's.
 */
const framesIn = (stack: string, message: string): ReadonlyArray<string> =>
  (firstRunOfFrames.exec(stack.replace(`: ${message}`, ''))?.[0] ?? '')
    .split('\n')
    .map((line) => line.replace(/ \[as .*\](?= \()/, ''))
    .filter((line) => /[/\\]|\bnode:/.test(line))
    .flatMap((line) => /^ {4}at (.+:\d+:\d+\)?)$/.exec(line)?.[1]?.slice(-maxFrameLength) ?? [])
