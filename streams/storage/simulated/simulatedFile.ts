const sectorBytes = 512

/** Decides whether a change that was not synced is on the disk after all. */
export type Keeps = () => boolean

/** `bytes`, with zeros up to a whole sector. */
const sectorOf = (bytes: Buffer, sector: number): Buffer => {
  const copy = Buffer.alloc(sectorBytes)
  bytes.copy(copy, 0, sector * sectorBytes, (sector + 1) * sectorBytes)
  return copy
}

/**
 * A file on a disk that loses unsynced data. Readers see `bytes`. The disk has the same bytes, except in sectors that
 * were written since the last sync: `dirty` holds what the disk has of these.
 */
export class SimulatedFile {
  /** The contents. Zeros follow: space for more. */
  private bytes = Buffer.alloc(0)
  private syncedSize = 0
  private readonly dirty = new Map<number, Buffer>()
  /** The same for sectors whose sync failed. Linux takes them for clean, and writes them no more. */
  private readonly missed = new Map<number, Buffer>()

  /** The length in bytes. */
  size = 0

  read(target: Uint8Array, offset: number, length: number, position: number): number {
    return this.bytes.copy(target, offset, position, Math.min(position + length, this.size))
  }

  write(bytes: Uint8Array, position: number): void {
    const end = position + bytes.length
    this.grow(end)
    this.touch(position, end)
    this.bytes.set(bytes, position)
    this.size = Math.max(this.size, end)
  }

  truncate(length: number): void {
    this.grow(length)
    this.touch(length, this.size)
    this.bytes.fill(0, length, Math.max(length, this.size))
    this.size = length
  }

  sync(): void {
    this.dirty.clear()
    this.syncedSize = this.size
  }

  failSync(): void {
    for (const [sector, synced] of this.dirty) this.missed.set(sector, synced)
    this.dirty.clear()
  }

  /** The power fails. Of what was not synced, each sector and the length stay or not, as `keeps` says. */
  losePower(keeps: Keeps, random: () => number): void {
    const between = Math.floor(this.syncedSize + random() * (this.size - this.syncedSize))
    const size = keeps() ? (keeps() ? this.size : between) : this.syncedSize
    for (const [sector, synced] of this.dirty) if (!keeps()) this.bytes.set(synced, sector * sectorBytes)
    for (const [sector, synced] of this.missed) this.bytes.set(synced, sector * sectorBytes)
    this.bytes.fill(0, size)
    this.size = size
    this.missed.clear()
    this.sync()
  }

  /** A copy in which all is synced. */
  copy(): SimulatedFile {
    const copy = new SimulatedFile()
    copy.write(this.bytes.subarray(0, this.size), 0)
    copy.sync()
    return copy
  }

  /** Flips a bit, also on the disk. */
  flip(bit: number): void {
    this.bytes[bit >> 3]! ^= 1 << (bit & 7)
  }

  private grow(length: number): void {
    if (length <= this.bytes.length) return
    const grown = Buffer.alloc(Math.max(Math.ceil(length / sectorBytes) * sectorBytes, 2 * this.bytes.length))
    this.bytes.copy(grown)
    this.bytes = grown
  }

  /** These bytes are about to change: what the disk has of their sectors is remembered. */
  private touch(from: number, to: number): void {
    for (let sector = Math.floor(from / sectorBytes); sector * sectorBytes < to; sector++) {
      if (this.dirty.has(sector)) continue
      this.dirty.set(sector, this.missed.get(sector) ?? sectorOf(this.bytes, sector))
      this.missed.delete(sector)
    }
  }
}
