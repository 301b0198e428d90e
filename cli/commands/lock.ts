import { either } from 'fp-ts'
import { catchError, concat, filter, map, merge, of, switchMap, timer, withLatestFrom } from 'rxjs'
import { graceMs, program } from '../client/program.js'
import { holding, whileHeld, type Work } from '../client/whileHeld.js'
import { wholeOption } from '../client/values.js'
import { withClient } from '../client/withClient.js'
import type { Command, CommandCall } from '../command.js'
import { exited, refused } from '../outcome.js'

/** `rxraft lock NAME [-- COMMAND ARG…]`. */
export const lock: Command = async (call) => {
  const [name = '', ...command] = call.args
  const ttlMs = wholeOption(call, 'ttlMs', 10_000, { min: 1 })
  if (either.isLeft(ttlMs)) return ttlMs.left
  const work: Work = command.length === 0 ? holding(call) : running(command, call)
  return withClient(call.settings, (client) =>
    whileHeld({ client, what: 'lock', held$: client.lock(name, { ttlMs: ttlMs.right }), interrupt$: call.io.interrupt$ }, work),
  )
}

/** Runs a command while the lock is held, and ends it if the lock is lost. */
const running =
  (command: ReadonlyArray<string>, { io, json }: CommandCall): Work =>
  ({ key, token }, lost$) => {
    const env = { ...io.env, RXRAFT_LOCK_KEY: key, RXRAFT_LOCK_TOKEN: String(token) }
    const inTerminal = io.stdin.isTTY
    // A terminal sends its signals to the command too.
    const passedOn$ = io.interrupt$.pipe(filter((signal) => signal === 'SIGTERM' || !inTerminal))
    const ending$ = concat(of('SIGTERM' as const), timer(graceMs).pipe(map(() => 'SIGKILL' as const)))
    const signal$ = merge(passedOn$, lost$.pipe(switchMap(() => ending$)))
    return program(command, { env, json, inTerminal, signal$ }).pipe(
      withLatestFrom(concat(of(null), lost$)),
      map(([exitCode, lost]) => lost ?? exited(exitCode, { key, token })),
      catchError((error: unknown) =>
        of(
          refused(
            'NotStarted',
            `${command[0]} cannot be started (${(error as Error).message}): name a program, and put its arguments after it.`,
          ),
        ),
      ),
    )
  }
