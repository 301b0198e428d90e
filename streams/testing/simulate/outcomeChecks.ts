import { either } from 'fp-ts'
import { defer, repeat, take, takeUntil } from 'rxjs'
import { plainErrorOf } from '../../scan/failure.js'
import type { JudgedEntry } from '../../scan/runningScan.js'
import { ChangesError } from '../../server/changes/changesError.js'
import type { ScanOutcome, ScanServer } from '../../server/scanRaft.js'
import { sameValue } from '../checkers/answers.js'
import { Window } from '../checkers/window.js'
import type { Host } from './process.js'

type Read = ScanOutcome<unknown, unknown, unknown, unknown>

const name = 'outcomes() gives each command once, with its own outcome and states'

/** A reader takes this many values, and then resumes some of them earlier. */
const valuesPerRound = 100
const valuesReadAgain = 20
const keptEntries = 2_048

/** The place at which readers resume. The servers share it, so a position is also tried at another server. */
export interface Bookmark {
  read: Pick<Read, 'position' | 'index'> | undefined
}

/** Reads `outcomes()` during one run of a server, and compares each value with what that server has applied. */
export class OutcomeChecks {
  private readonly commands = new Window<JudgedEntry>(keptEntries)

  constructor(
    private readonly host: Host,
    private readonly bookmark: Bookmark,
  ) {}

  applied(judged: JudgedEntry): void {
    const tag = judged.outcome?._tag
    if (tag !== undefined && tag !== 'Repeat' && tag !== 'KeyRefused') this.commands.set(judged.index, judged)
  }

  read(server: Pick<ScanServer<unknown, unknown, unknown, unknown, unknown>, 'outcomes' | 'stopped$'>): void {
    let lastIndex = 0
    let count = 0
    const round$ = defer(() => {
      lastIndex = this.bookmark.read?.index ?? 0
      count = 0
      return server.outcomes({ after: this.bookmark.read?.position }).pipe(take(valuesPerRound))
    })
    round$.pipe(repeat(), takeUntil(server.stopped$)).subscribe({
      next: (read) => {
        const fault = this.faultOf(read, lastIndex)
        if (fault !== null) this.fail(`at ${read.index} ${fault}`)
        lastIndex = read.index
        if (++count === valuesPerRound - valuesReadAgain) this.bookmark.read = { position: read.position, index: read.index }
      },
      // A fault of the disk may end the stream.
      error: (error: unknown) => error instanceof ChangesError && error.reason._tag === 'OtherHistory' && this.fail('refuses a position'),
    })
  }

  private faultOf(read: Read, lastIndex: number): string | null {
    if (read.index <= lastIndex) return `goes back from ${lastIndex}`
    const applied = this.commands.at(read.index)
    if (applied !== undefined && !sameValue(either.toUnion(applied.replica.value), read.state)) return 'has another state'
    if (read._tag === 'State' && read.isGap) return null
    for (let index = lastIndex + 1; index < read.index; index++) if (this.commands.at(index) !== undefined) return `has skipped ${index}`
    if (read._tag === 'State') return applied === undefined ? null : 'has a state in place of a command'
    if (read.index < this.commands.lowest) return null
    if (applied === undefined) return 'has a command that was not applied'
    if (!sameValue(either.toUnion(applied.before.value), read.previous)) return 'has another previous state'
    const { answer, declined, threw } = applied.verdict
    const expected = threw ? ['Threw', plainErrorOf(threw).message] : declined ? ['Declined', declined.reason] : ['Applied', answer?.value]
    const told = read.outcome === 'Threw' ? read.message : read.outcome === 'Declined' ? read.reason : read.answer
    return JSON.stringify(expected) === JSON.stringify([read.outcome, told]) ? null : 'has another outcome'
  }

  private fail(fault: string): void {
    this.host.observer.fail(name, `the reader of ${this.host.options.id} ${fault}`)
  }
}
