import { isObservable, map, type Observable, Subject, Subscription } from 'rxjs'
import { InvalidOption } from '../../../src/options/invalidOption.js'
import type { NodeId } from '../../../src/raft/ids.js'
import { describeThrown } from '../../base/text/thrown.js'
import type { Raft } from '../../server/createRaft.js'
import type { Seen } from './happening.js'
import { type Marble, marbleOf } from './legend.js'
import type { MarbleCluster } from './options.js'
import type { Program, ServerParts } from './player.js'
import { emitSign } from './streams.js'
import { createUserServer, type UserServer } from './userServer.js'

/** What went wrong in the code of a test. */
export interface ProgramFailure {
  readonly _tag: 'RuleBroken' | 'RowFailed' | 'ServerStopped'
  readonly at: number
  /** The rule, the row or the server. */
  readonly subject: string
  readonly message: string
  readonly cause?: unknown
}

/** Where the programs of a run report. */
export interface Reports {
  readonly next: (row: string, id: NodeId, value: unknown) => void
  /** The same stream, whose promises are watched. */
  readonly watch: (row: string, id: NodeId, row$: Observable<unknown>) => Observable<unknown>
  /** Its code has asked for this input. */
  readonly takes: (input: string) => void
  readonly fail: (failure: Omit<ProgramFailure, 'at'>) => void
}

/** The state machine and the streams of a test, on one server. */
export class UserProgram implements Program {
  private server: UserServer | null = null
  private run = new Subscription()
  private readonly inputs: ReadonlyMap<string, Subject<unknown>>

  constructor(
    private readonly options: MarbleCluster,
    private readonly emit: (seen: Seen) => void,
    private readonly reports: Reports,
    inputRows: ReadonlyArray<string>,
  ) {
    this.inputs = new Map(inputRows.map((row) => [row, new Subject()]))
  }

  createServer(parts: ServerParts, everyEntries: number | null): Raft<unknown> {
    const { rows = {} } = this.options
    const server = createUserServer(this.options, parts, everyEntries)
    this.server = server
    this.run = new Subscription()
    this.watch(server)
    for (const [row, streamOf] of Object.entries(rows)) this.subscribe(row, server.id, streamOf(server, { hot: this.hot }))
    return server
  }

  hear(row: string, sign: string): void {
    const { commands, values } = this.options
    emitSign(this.inputs.get(row)!, sign, { ...values, ...commands })
  }

  private readonly hot = <T>(row: string): Observable<T> => {
    const input$ = this.inputs.get(row)
    if (input$ === undefined) throw new Error(`there is no input ${row}: write a row with that one word as its name`)
    this.reports.takes(row)
    return input$.asObservable() as Observable<T>
  }

  commandOf(sign: string): unknown {
    const { commands, values } = this.options
    const letters = { ...values, ...commands }
    if (Object.hasOwn(letters, sign)) return letters[sign]
    if (commands !== undefined) throw new Error(`there is no command ${sign}: there are ${Object.keys(commands).join(', ')}`)
    return /\d/.test(sign) ? Number(sign) : sign
  }

  optionsOf(command: unknown): { readonly idempotencyKey: string | undefined } {
    return { idempotencyKey: this.options.idempotencyKey?.(command) }
  }

  reader(): () => unknown {
    const { value$ } = this.server!
    return () => {
      let state: unknown
      value$.subscribe((value) => (state = value)).unsubscribe()
      return state
    }
  }

  answered(result: unknown): void {
    this.draw('answer', marbleOf(result))
  }

  /** A process that crashes emits nothing more, not even the end of its streams. */
  crash(): void {
    this.unsubscribe()
    this.reports.next('role', this.server!.id, 'Crashed')
  }

  unsubscribe(): void {
    this.run.unsubscribe()
  }

  private draw(row: string, marble: Marble): void {
    this.emit({ _tag: 'Emitted', row, marble })
  }

  private watch({ id, role$, apply$, stopped$ }: UserServer): void {
    const { run, reports } = this
    run.add(role$.subscribe((role) => reports.next('role', id, role)))
    run.add(apply$.subscribe((given) => this.draw('apply', given._tag === 'Command' ? marbleOf(given.command) : 'S')))
    run.add(
      stopped$.subscribe((reason) => {
        this.emit({ _tag: 'Stopped' })
        if (!('message' in reason)) return
        const cause = 'cause' in reason ? reason.cause : undefined
        const message = cause === undefined ? reason.message : describeThrown(cause)
        reports.fail({ _tag: 'ServerStopped', subject: id, message: `${reason._tag}: ${message}`, cause })
      }),
    )
  }

  private subscribe(row: string, id: NodeId, row$: Observable<unknown>): void {
    if (!isObservable(row$))
      throw new InvalidOption(`rows.${row}`, 'must return an Observable. Wrap a promise in defer, and await marblesAsync')
    const watched$ = this.reports.watch(row, id, row$)
    const subscription = watched$.pipe(map((value) => ({ value, marble: marbleOf(value) }))).subscribe({
      next: ({ value, marble }) => {
        this.draw(row, marble)
        this.reports.next(row, id, value)
      },
      error: (error: unknown) => {
        this.draw(row, { error })
        this.reports.fail({ _tag: 'RowFailed', subject: `${id} ${row}`, message: describeThrown(error), cause: error })
      },
      complete: () => this.draw(row, '|'),
    })
    this.run.add(subscription)
  }
}
