import { randomUUID } from 'node:crypto'
import { Agent, type IncomingMessage, request } from 'node:http'
import { text } from 'node:stream/consumers'
import { setTimeout as pause } from 'node:timers/promises'
import { BehaviorSubject, firstValueFrom, skip } from 'rxjs'

/**
 * A client that posts one deposit after another over a kept connection. It repeats none, so no failure is hidden. Like
 * a load balancer, it returns to a replica that has refused a connection only when that is ready.
 */
export const startDepositor = (origin: string) => {
  const agent = new Agent({ keepAlive: true, maxSockets: 1 })
  const deposits$ = new BehaviorSubject(0)
  const failures: unknown[] = []
  const stopping = new AbortController()

  /** Gives `OK`, any other answer, or the code of the error. */
  const send = (method: string, path: string) =>
    new Promise<IncomingMessage>((resolve, reject) => {
      request(origin + path, { agent, method, headers: { 'idempotency-key': randomUUID() } }, resolve)
        .on('error', reject)
        .end()
    })
      .then(async (response) => {
        const body = await text(response)
        return response.statusCode === 200 ? 'OK' : `${response.statusCode} ${body}`
      })
      .catch((error: unknown) => (error as NodeJS.ErrnoException).code)

  const untilReady = async () => {
    while (!stopping.signal.aborted && (await send('GET', '/readyz')) !== 'OK') await pause(200)
  }

  const run = async () => {
    while (!stopping.signal.aborted) {
      const outcome = await send('POST', '/deposits/1')
      if (outcome === 'OK') deposits$.next(deposits$.value + 1)
      else if (outcome === 'ECONNREFUSED') await untilReady()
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
