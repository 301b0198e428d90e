const maxFrames = 3
const maxPlaceLength = 300
/** The search for a place is quadratic, and a key makes a frame as long as it likes. */
const maxFrameLength = 2_000
const unreadable = 'a value without a readable stack'

/**
 * The class of an error and its place in the code. The message is left out: it may quote a user's data, and no erasure
 * reaches a log or the flight recorder (docs/backups.md#erase-a-customer). Never throws.
 */
export const describeThrown = (thrown: unknown): string => {
  try {
    // A thrown payload may have fields with the names of an error's fields.
    if (!Error.isError(thrown) && !(thrown instanceof Error)) return unreadable
    const { stack, message } = thrown
    const { name } = (Object.getPrototypeOf(thrown) as Error).constructor
    const places = placesIn(stack ?? '', message)
    const own = places.filter((place) => !/[/\\]node_modules[/\\]|^node:/.test(place))
    const place = (own.length > 0 ? own : places).slice(0, maxFrames).join(', called from ')
    return place === '' ? name : `${name} at ${place}`
  } catch {
    return unreadable
  }
}

/**
 * A stack begins with the message and may end with a cause, and their lines may look like frames. So only the frames
 * that directly follow the message count. If the stack has another message, the end of that one is unknown.
 */
const placesIn = (stack: string, message: string): ReadonlyArray<string> => {
  const start = stack.indexOf(`${message}\n    at `)
  if (start < 0) return []
  const [frames] = /(\n {4}at [^\n]*)+/.exec(stack.slice(start + message.length))!
  return frames
    .split('\n')
    .filter((frame) => frame.length <= maxFrameLength)
    .flatMap((frame) => placeInFrame.exec(withoutKey(frame))?.[1]?.slice(-maxPlaceLength) ?? [])
}

/** A frame's `[as …]` is the key by which the function was called, which may come from a user. */
const withoutKey = (frame: string): string => frame.replace(/ \[as (.*\](?= \()|.*)/s, '')

/** Finds an absolute path or a URL with its line and column. The name before it is left out, as it may be a key too. */
const placeInFrame = /^ {4}at (?:.* \(|async )?((?:node:|(?:[a-z-]+:)?[/\\]).*?:\d+:\d+)(?:\)|$)/is
