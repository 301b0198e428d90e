const maxFrames = 3
const maxFrameLength = 300

/**
 * The class of an error and its place in the code. The message is left out: it may quote a user's data, and no erasure
 * reaches a log (docs/erasure.md). Never throws.
 */
export const describeThrown = (thrown: unknown): string => {
  try {
    const { stack, message, constructor } = thrown as Error
    const frames = framesIn(stack!, message)
    const own = frames.filter((frame) => !/[/\\]node_modules[/\\]|(^|\()node:/.test(frame))
    const place = (own.length > 0 ? own : frames).slice(0, maxFrames).join(', called from ')
    return place === '' ? constructor.name : `${constructor.name} at ${place}`
  } catch {
    return 'a value without a readable stack'
  }
}

/** A stack begins with the message, whose lines may look like frames. */
const framesIn = (stack: string, message: string): ReadonlyArray<string> =>
  stack
    .replace(`: ${message}`, '')
    .split('\n')
    .slice(1)
    .flatMap((line) => /^ {4}at (.+:\d+:\d+\)?)$/.exec(line)?.[1]?.slice(-maxFrameLength) ?? [])
