/**
 * The text of a configuration with other addresses of the same length. A recording leaves its machine, and addresses
 * make no difference to the rules.
 */
export const masked = (json: string): string =>
  json
    .replace(/"host":"([^"]*)"/g, (_, host: string) => `"host":"${'x'.repeat(host.length)}"`)
    .replace(/"port":(\d+)/g, (_, port: string) => `"port":${'1'.repeat(port.length)}`)

let zeros = new Uint8Array(1 << 16)

/** A stand-in for a command: only its length is recorded. All share one piece of memory, so none may be written to. */
export const unknownBytes = (length: number): Uint8Array => {
  if (length > zeros.length) zeros = new Uint8Array(2 * length)
  return zeros.subarray(0, length)
}
