import { fromEvent, Observable } from 'rxjs'
import type { Io } from '../io.js'
import type { View } from './model.js'
import { render } from './render.js'
import { sizeOf } from './size.js'

const escape = '\u001b['
/** A separate screen without a cursor. Lines that are too long are cut, not wrapped. */
const enter = `${escape}?1049h${escape}?25l${escape}?7l`
const leave = `${escape}?7h${escape}?25h${escape}?1049l`
/** The terminal shows the whole frame at once, if it can. */
const together = (frame: string): string => `${escape}?2026h${frame}${escape}?2026l`

/**
 * The text that turns the lines on the screen into the next ones. It writes only lines that differ. `before` is null if
 * the contents of the screen are unknown.
 */
export const paint = (before: ReadonlyArray<string> | null, lines: ReadonlyArray<string>): string => {
  // Clear the line before writing it. After the last column, the cursor stays on the last character, and clearing would
  // remove that. The same happens on the last row.
  const below = before === null || before.length > lines.length ? `${escape}${lines.length + 1};1H${escape}J` : ''
  const changed = lines.flatMap((line, row) => (before?.[row] === line ? [] : [`${escape}${row + 1};1H${escape}K${line}`]))
  return below + changed.join('')
}

/** A terminal that shows views on a separate screen. */
export class Screen {
  private lines: ReadonlyArray<string> | null = null
  private view: View | null = null
  private congested = false
  private isOpen = false

  constructor(
    private readonly stdout: Io['stdout'],
    private readonly colour: boolean,
  ) {}

  /**
   * Shows `view$` while it is subscribed to; emits nothing. At the end, also at the end of the process, the terminal
   * gets its own screen and cursor back. Frames that come while the terminal is busy are skipped.
   */
  shown(view$: Observable<View>): Observable<never> {
    return new Observable<never>((subscriber) => {
      this.open()
      process.once('exit', this.close)
      this.stdout.on('drain', this.drained)
      subscriber.add(() => {
        this.stdout.off('drain', this.drained)
        process.off('exit', this.close)
        this.close()
      })
      subscriber.add(fromEvent(this.stdout, 'resize').subscribe(() => this.redraw()))
      // After Ctrl-Z and `fg`, the terminal shows the shell's screen.
      subscriber.add(fromEvent(process, 'SIGCONT').subscribe(() => this.open()))
      subscriber.add(
        view$.subscribe((view) => {
          this.view = view
          this.draw()
        }),
      )
    })
  }

  /** Draw nothing until `SIGCONT`. */
  readonly close = (): void => {
    this.isOpen = false
    this.stdout.write(leave)
  }

  private open(): void {
    this.isOpen = true
    this.stdout.write(enter)
    this.redraw()
  }

  private readonly drained = (): void => {
    this.congested = false
    this.draw()
  }

  private redraw(): void {
    this.lines = null
    this.draw()
  }

  private draw(): void {
    if (this.view === null || this.congested || !this.isOpen) return
    const lines = render(this.view, { ...sizeOf(this.stdout), colour: this.colour })
    const frame = paint(this.lines, lines)
    this.lines = lines
    if (frame !== '') this.congested = !this.stdout.write(together(frame))
  }
}
