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

/**
 * A stack begins with the message and may end with a cause, and their lines may look like frames. So only the frames
 * that directly follow the message count. If the stack has another message, the end of that one is unknown.
 */
const framesIn = (stack: string, message: string): ReadonlyArray<string> => {
  const start = stack.indexOf(`${message}\n    at `)
  if (start < 0) return []
  const [frames] = /(\n {4}at [^\n]*)+/.exec(stack.slice(start + message.length))!
  return frames
    .split('\n')
    .map(withoutKey)
    .filter(hasPath)
    .flatMap((line) => /^ {4}at (.+:\d+:\d+\)?)$/.exec(line)?.[1]?.slice(-maxFrameLength) ?? [])
}

/** A frame's `[as …]` is the key by which the function was called, which may come from a user. */
const withoutKey = (frame: string): string => frame.replace(/ \[as (.*\](?= \()|.*)/s, '')

const hasPath = (frame: string): boolean => /[/\\]|\bnode:/.test(frame)
