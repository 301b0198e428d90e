import { constants } from 'node:fs'
import { basename } from 'node:path'
import { type Keeps, SimulatedFile } from './simulatedFile.js'

export const systemError = (code: string): NodeJS.ErrnoException => Object.assign(new Error(code), { code })

const isExclusive = (flags: string | number): boolean =>
  typeof flags === 'string' ? flags.includes('x') : (flags & constants.O_EXCL) !== 0
const mayCreate = (flags: string | number): boolean => (typeof flags === 'string' ? flags !== 'r' : (flags & constants.O_CREAT) !== 0)
const empties = (flags: string | number): boolean => typeof flags === 'string' && flags.startsWith('w')

/** A directory whose names are in memory until it is synced. */
export class SimulatedDirectory {
  constructor(
    private names = new Map<string, SimulatedFile>(),
    private durableNames = new Map(names),
  ) {}

  list(): string[] {
    return [...this.names.keys()].sort()
  }

  /** The file at `path`, opened with these flags of `node:fs`. */
  open(path: string, flags: string | number): SimulatedFile {
    const found = this.names.get(basename(path))
    if (found !== undefined) {
      if (isExclusive(flags)) throw systemError('EEXIST')
      if (empties(flags)) found.truncate(0)
      return found
    }
    if (!mayCreate(flags)) throw systemError('ENOENT')
    const made = new SimulatedFile()
    this.names.set(basename(path), made)
    return made
  }

  rename(from: string, to: string): void {
    this.names.set(basename(to), this.open(from, 'r'))
    this.names.delete(basename(from))
  }

  unlink(path: string): void {
    if (!this.names.delete(basename(path))) throw systemError('ENOENT')
  }

  sync(): void {
    this.durableNames = new Map(this.names)
  }

  /** The names stay in memory: a later sync can still succeed. */
  failSync(): void {}

  /** The power fails. What was synced is there, and of the rest what `keeps` says. */
  losePower(keeps: Keeps, random: () => number): void {
    const names = new Map<string, SimulatedFile>()
    for (const name of new Set([...this.names.keys(), ...this.durableNames.keys()])) {
      const [now, durable] = [this.names.get(name), this.durableNames.get(name)]
      const file = now === durable || keeps() ? now : durable
      if (file !== undefined) names.set(name, file)
    }
    for (const file of new Set(names.values())) file.losePower(keeps, random)
    this.names = names
    this.sync()
  }

  /** A copy in which all is synced. */
  copy(): SimulatedDirectory {
    return new SimulatedDirectory(new Map(Array.from(this.names, ([name, file]) => [name, file.copy()])))
  }

  /** The same with one flipped bit in one file, which is not `spared`. */
  aged(random: () => number, spared?: string): SimulatedDirectory {
    const files = [...this.names].filter(([name, { size }]) => size > 0 && name !== spared)
    const [name, { size }] = files[Math.floor(random() * files.length)]!
    return this.withFlippedBit(name, Math.floor(random() * size) * 8 + Math.floor(random() * 8))
  }

  /** The same with this bit of this file flipped. */
  withFlippedBit(name: string, bit: number): SimulatedDirectory {
    const copy = this.copy()
    copy.open(name, 'r').flip(bit)
    return copy
  }
}
