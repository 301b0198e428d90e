/** 1 Mbit/s, the thinnest link that `tolerateSlowness` allows for. */
export const thinnestBytesPerMs = 125

/** A sender cannot see how far its message has come. It waits this much longer before it takes the message for lost. */
export const transferMs = (bytes: number): number => Math.floor(bytes / thinnestBytesPerMs)
