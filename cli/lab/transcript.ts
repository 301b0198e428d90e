/** The calls into the code that is judged, by number: so a run that hangs can say where. */
const calls = [
  'a timer or a promise of its own',
  'make',
  'start',
  'getState',
  'snapshot',
  'kill',
  'receive',
  'startKvServer',
  'startShardCtrler',
  'startShardKv',
] as const
export type LabCall = (typeof calls)[number]

const headerBytes = 16
const [beatsAt, lengthAt, callAt, serverAt] = [0, 1, 2, 3] as const

/**
 * The transcript of a run, line by line. It is in memory that two threads share. So the command can read it when the
 * run hangs. Only the end of a long transcript is kept.
 */
export class Transcript {
  private readonly numbers: Int32Array
  private readonly text: Buffer

  constructor(readonly memory: SharedArrayBuffer) {
    this.numbers = new Int32Array(memory, 0, headerBytes / 4)
    this.text = Buffer.from(memory, headerBytes)
  }

  static withCapacity(bytes: number): Transcript {
    return new Transcript(new SharedArrayBuffer(headerBytes + bytes))
  }

  add(line: string): void {
    if (line.length > maxLineLength) line = `${line.slice(0, maxLineLength)}…`
    const bytes = Buffer.byteLength(line) + 1
    if (this.length + bytes > this.text.length) this.forgetHalf()
    this.length += this.text.write(`${line}\n`, this.length)
  }

  clear(): void {
    this.length = 0
  }

  get lines(): ReadonlyArray<string> {
    return this.text.toString('utf8', 0, this.length).split('\n').slice(0, -1)
  }

  /** A heartbeat: the run does not hang. */
  beat(): void {
    Atomics.add(this.numbers, beatsAt, 1)
  }

  get beats(): number {
    return Atomics.load(this.numbers, beatsAt)
  }

  /** Calls the code that is judged. Should it never return, `inFlight` says what was called. */
  during<A>(call: LabCall, server: number, act: () => A): A {
    const { numbers } = this
    const [before, of] = [numbers[callAt]!, numbers[serverAt]!]
    numbers[callAt] = calls.indexOf(call)
    numbers[serverAt] = server
    try {
      return act()
    } finally {
      numbers[callAt] = before
      numbers[serverAt] = of
    }
  }

  /** The call that has not returned yet. */
  get inFlight(): string {
    const call = this.numbers[callAt]!
    return call === 0 ? calls[0] : `\`${calls[call]!}\` of server ${this.numbers[serverAt]!}`
  }

  private get length(): number {
    return this.numbers[lengthAt]!
  }

  private set length(length: number) {
    this.numbers[lengthAt] = length
  }

  private forgetHalf(): void {
    const from = this.text.indexOf('\n', this.length / 2) + 1
    this.text.copyWithin(0, from, this.length)
    this.length -= from
  }
}

const maxLineLength = 200
