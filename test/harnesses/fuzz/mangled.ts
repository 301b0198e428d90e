/* Bytes that were changed on their way, or by an attacker who knows the format. */

/** Numbers at which lengths and counts go wrong. */
const extremes = [0, 1, 0x7f, 0x80, 0xff, 0x7fff, 0xffff, 0x7fff_ffff, 0x8000_0000, 0xffff_fffe, 0xffff_ffff]

/** One of `samples` with one to five changes: flipped bits, other bytes, extreme numbers, cuts, repeats and splices. */
export const mangled = (samples: ReadonlyArray<Uint8Array>, random: () => number): Buffer => {
  const below = (n: number): number => Math.floor(random() * n)
  const sample = (): Uint8Array => samples[below(samples.length)]!
  let bytes = Buffer.from(sample())
  for (let left = 1 + below(5); left > 0; left--) {
    const at = below(bytes.length + 1)
    const kind = below(8)
    if (kind < 2 && at < bytes.length) bytes[at]! ^= 1 << below(8)
    else if (kind === 2 && at < bytes.length) bytes[at] = below(256)
    else if (kind < 5 && at + 4 <= bytes.length) bytes.writeUInt32LE(extremes[below(extremes.length)]!, at)
    else if (kind === 5) bytes = bytes.subarray(0, at)
    else if (kind === 6) bytes = Buffer.concat([bytes.subarray(0, at), bytes.subarray(below(at + 1))])
    else if (kind === 7) {
      const other = sample()
      bytes = Buffer.concat([bytes.subarray(0, at), other.subarray(below(other.length + 1))])
    }
  }
  return bytes
}
