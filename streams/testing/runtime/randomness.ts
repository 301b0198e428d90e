import nodeCrypto from 'node:crypto'
import type { Process } from './process.js'
import { type ReplacedCall, type Callback, replace, type Undo } from './replace.js'
import { Timer } from './timers.js'

const uuid = ({ caller: { entropy } }: ReplacedCall): string =>
  'xxxxxxxx-xxxx-4xxx-yxxx-xxxxxxxxxxxx'.replace(/[xy]/g, (x) => Math.floor(x === 'x' ? entropy() * 16 : 8 + entropy() * 4).toString(16))

/** Its first 48 bits are the time. */
const uuidV7 = (call: ReplacedCall): string => {
  const time = BigInt.asUintN(48, BigInt(Math.floor(call.caller.scheduler.wallNow())))
    .toString(16)
    .padStart(12, '0')
  return `${time.slice(0, 8)}-${time.slice(8)}-7${uuid(call).slice(15)}`
}

/** `offset` and `size` count the elements of the target. */
const fill = <T extends ArrayBufferView | ArrayBuffer>({ entropy }: Process, target: T, offset = 0, size?: number): T => {
  const all = ArrayBuffer.isView(target) ? new Uint8Array(target.buffer, target.byteOffset, target.byteLength) : new Uint8Array(target)
  const { BYTES_PER_ELEMENT: width = 1 } = target as { readonly BYTES_PER_ELEMENT?: number }
  const bytes = all.subarray(offset * width, size === undefined ? undefined : (offset + size) * width)
  bytes.set(bytes.map(() => entropy() * 256))
  return target
}

const drawInt = ({ entropy }: Process, first: number, second?: number): number => {
  const [min, max] = second === undefined ? [0, first] : [first, second]
  return min + Math.floor(entropy() * (max - min))
}

/**
 * Replaces a function of `node:crypto` that answers at once, or to a callback. `sync` is its form without a callback,
 * which checks the arguments. `draw` gets its result, and the arguments.
 */
const replaceDraw = (name: string, sync: Callback, draw: (caller: Process, made: never, ...args: never) => unknown): Undo =>
  replace(nodeCrypto, name, ({ caller }, ...args: unknown[]) => {
    const callback = typeof args.at(-1) === 'function' ? (args.pop() as Callback) : null
    const result: unknown = Reflect.apply(draw, undefined, [caller, sync(...args), ...args])
    return callback === null ? result : void new Timer(caller, () => callback(null, result), 0)
  })

/** Each random number comes from the seed. */
export const randomness = (): ReadonlyArray<Undo> => {
  const { randomBytes, randomFillSync, randomInt } = nodeCrypto as unknown as Record<
    'randomBytes' | 'randomFillSync' | 'randomInt',
    Callback
  >
  const fillPart = (caller: Process, target: ArrayBuffer, _: unknown, offset?: number, size?: number) => fill(caller, target, offset, size)
  return [
    replace(Math, 'random', ({ caller }) => caller.random()),
    replace(crypto, 'randomUUID', uuid),
    replace(crypto, 'getRandomValues', ({ caller }, array: ArrayBufferView) => fill(caller, array)),
    replace(nodeCrypto, 'randomUUID', uuid),
    replace(nodeCrypto, 'randomUUIDv7', uuidV7),
    replaceDraw('randomBytes', randomBytes, (caller, bytes: Buffer) => fill(caller, bytes)),
    replaceDraw('randomFill', randomFillSync, fillPart),
    replaceDraw('randomFillSync', randomFillSync, fillPart),
    replaceDraw('randomInt', randomInt, (caller, _, first: number, second?: number) => drawInt(caller, first, second)),
  ]
}
