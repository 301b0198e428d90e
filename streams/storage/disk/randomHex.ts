/** So many random bytes, as hexadecimal digits. They come from the global `crypto`, which a simulation can seed. */
export const randomHex = (bytes: number): string => crypto.getRandomValues(Buffer.alloc(bytes)).toString('hex')
