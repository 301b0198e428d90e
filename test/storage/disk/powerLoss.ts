import { SimulatedDirectory } from '../../../streams/storage/simulated/simulatedDirectory.js'
import { type DiskCall, SimulatedFiles } from '../../../streams/storage/simulated/simulatedFiles.js'

/**
 * A simulated disk that can stop at any call. Then nothing is done or answered any more, as when the process is killed
 * (a durable write is then not synced). After that, `kill` keeps everything written. `losePower` keeps everything
 * synced and a random part of the rest.
 */
export class ForgetfulDisk {
  readonly fileSystem
  private left = Number.POSITIVE_INFINITY
  private syncsUntilFailure = Number.POSITIVE_INFINITY
  private stopped = (): void => undefined
  private callsUntilFull = Number.POSITIVE_INFINITY
  private fullCalls = 0
  /** Is called when a call found the disk full. */
  onFull = (): void => undefined

  /** With `dsync`, on an operating system that has `O_DSYNC`. */
  constructor(
    private readonly dsync = false,
    private readonly directory = new SimulatedDirectory(),
  ) {
    this.fileSystem = new SimulatedFiles(directory, dsync, (call) => this.conduct(call)).fileSystem
  }

  /** Performs `n` more calls, then none. Resolves when it has stopped. */
  stopAfter(n: number): Promise<'stopped'> {
    this.left = n
    return new Promise((resolve) => {
      this.stopped = () => resolve('stopped')
    })
  }

  /** The n-th sync from now on fails. */
  failSync(n: number): void {
    this.syncsUntilFailure = n
  }

  /** The disk has no space for `calls` calls, after `before` others. */
  fill(before: number, calls: number): void {
    this.callsUntilFull = before
    this.fullCalls = calls
  }

  /** The names in the directory. */
  list(): ReadonlyArray<string> {
    return this.directory.list()
  }

  kill(): void {
    this.left = Number.POSITIVE_INFINITY
    this.fullCalls = 0
    this.syncsUntilFailure = Number.POSITIVE_INFINITY
  }

  losePower(random: () => number): void {
    this.kill()
    this.directory.losePower(() => random() < 0.5, random)
  }

  /** A copy of this disk with one flipped bit in one file. */
  aged(random: () => number): ForgetfulDisk {
    return new ForgetfulDisk(this.dsync, this.directory.aged(random))
  }

  private conduct({ kind, perform }: DiskCall): void {
    if (this.left <= 0) return
    const left = --this.left
    queueMicrotask(() => {
      const fails = left > 0 && kind === 'sync' && --this.syncsUntilFailure === 0
      const isFull = --this.callsUntilFull < 0 && --this.fullCalls >= 0
      const { answer } = perform(left === 0 ? 'killed' : fails ? 'failed' : isFull ? 'full' : 'done')
      if (left > 0) answer()
      else this.stopped()
      if (isFull) this.onFull()
    })
  }
}
