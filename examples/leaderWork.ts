import { setTimeout as sleep } from 'node:timers/promises'
import { exhaustMap, filter, firstValueFrom, interval, type Observable, takeUntil } from 'rxjs'
import { createRaft, memoryNetwork, memoryStorage, scanMachine } from 'rxraft'

type Mails = Record<string, 'open' | 'claimed' | 'sent'>

const stateMachine = scanMachine((mails: Mails, { to, status }: { to: string; status: Mails[string] }) => ({ ...mails, [to]: status }), {
  ann: 'open',
  bob: 'open',
})
const server = createRaft({ id: 'n1', network: memoryNetwork().join('n1'), storage: memoryStorage(['n1']), stateMachine })

// `signal` keeps a call after an `await` from reaching another leader.
const sendNext = async (signal: AbortSignal): Promise<void> => {
  const mails = await server.readValue().result()
  const to = Object.keys(mails).find((name) => mails[name] === 'open')
  if (to === undefined) return
  await server.propose({ to, status: 'claimed' }, { signal }).result()
  await sleep(200) // The mail is on its way.
  console.log(await server.propose({ to, status: 'sent' }, { signal }).result())
}

// `closing$` stops the ticks, and not the mail that has begun.
const ticksUntil = (closing$: Observable<void>) => interval(10).pipe(takeUntil(closing$))
const mailsUntil = (closing$: Observable<void>, signal: AbortSignal) =>
  ticksUntil(closing$).pipe(exhaustMap(() => sendNext(signal).catch(console.warn)))
server.whileLeading((_term, closing$, signal) => mailsUntil(closing$, signal)).subscribe()
server.start()

await firstValueFrom(server.value$.pipe(filter(({ ann }) => ann === 'claimed')))
await server.close() // It waits until Ann's mail is sent. Bob's stays open for the next leader.
