import { randomUUID } from 'node:crypto'
import { Agent, request } from 'node:http'
import { setTimeout as pause } from 'node:timers/promises'
import { BehaviorSubject, firstValueFrom, skip } from 'rxjs'

/** A client that posts one deposit after another over a kept connection. It repeats none, so no failure is hidden. */
export const startDepositor = (url: string) => {
  const agent = new Agent({ keepAlive: true, maxSockets: 1 })
  const deposits$ = new BehaviorSubject(0)
  const failures: unknown[] = []
  const stopping = new AbortController()

  /** Gives the status, or the code of the error. */
  const post = () =>
    new Promise((resolve) => {
      const fail = ({ code }: NodeJS.ErrnoException) => resolve(code)
      request(url, { agent, method: 'POST', headers: { 'idempotency-key': randomUUID() } })
        .on('response', (response) =>
          response
            .on('error', fail)
            .on('end', () => resolve(response.statusCode))
            .resume(),
        )
        .on('error', fail)
        .end()
    })

  const run = async () => {
    while (!stopping.signal.aborted) {
      const outcome = await post()
      if (outcome === 200) deposits$.next(deposits$.value + 1)
      // Nothing was sent, so a load balancer would go to another replica.
      else if (outcome === 'ECONNREFUSED') await pause(100)
      else failures.push(outcome)
    }
    agent.destroy()
    return { deposits: deposits$.value, failures }
  }

  const ended = run()
  return {
    untilServed: () => firstValueFrom(deposits$.pipe(skip(1))),
    stop: () => {
      stopping.abort()
      return ended
    },
  }
}
