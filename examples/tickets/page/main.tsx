import { render } from 'preact'
import { connectStore, DispatchError, isCallError, offlineStorage, type RestoredCommand } from 'rxraft/store'
import { BehaviorSubject, combineLatest } from 'rxjs'
import { app } from '../app.ts'
import { box, declines } from '../box.ts'
import { tokenOf, userOf } from '../users.ts'
import { type Actions, Login, Tickets } from './screens.tsx'

declare const ORIGINS: ReadonlyArray<string>
declare const VERSION: number

const sentences = new Map<unknown, string>(Object.entries(declines))

const logIn = (name: string): void => {
  localStorage.setItem('token', tokenOf(name))
  location.reload()
}

const showTickets = (user: string): void => {
  const alert$ = new BehaviorSubject('')
  const offline = offlineStorage({ name: 'tickets', user, onTrouble: (warning) => alert$.next(warning) })
  const url = ORIGINS.map((origin) => `${origin.replace('http', 'ws')}/store`)
  const page = connectStore({ slices: app.slices, version: VERSION, url, token: tokenOf(user), offline })

  const showEnd = (event: RestoredCommand['event']): void => {
    if (event._tag === 'Declined') alert$.next(sentences.get(event.reason) ?? 'This was declined. Reload the page.')
    else if (event._tag !== 'Reduced') alert$.next(new DispatchError(event).message)
  }
  const showError = (error: unknown): void => alert$.next(isCallError(error) ? error.message : String(error))
  const send = (command: ReturnType<typeof box.held | typeof box.paid | typeof box.cancelled>): void => {
    alert$.next('')
    page.dispatch(command).subscribe({ next: showEnd, error: showError })
  }
  page.restored$.subscribe(({ event }) => showEnd(event)) // The commands of a page that was closed end here.

  const actions: Actions = {
    hold: (show, seat) => send(box.held({ id: crypto.randomUUID(), show, seat })),
    pay: (id) => send(box.paid(id)),
    cancel: (id) => send(box.cancelled(id)),
    logOut: () => {
      if (page.status.getState().pending > 0 && !confirm('Some changes are not sent yet. Delete them?')) return
      localStorage.removeItem('token')
      void offline.erase().then(() => location.reload())
    },
  }

  // `optimistic$` has the waiting commands too. So a click shows at once, also offline.
  combineLatest({ state: page.optimistic$, status: page.status$, connection: page.connection$, alert: alert$ }).subscribe((now) =>
    render(<Tickets {...now} user={user} actions={actions} />, document.body),
  )
}

const user = userOf(localStorage.getItem('token'))
if (user === undefined) render(<Login logIn={logIn} />, document.body)
else showTickets(user)
addEventListener('storage', () => location.reload()) // Another tab has logged in or out.
void navigator.serviceWorker.register('/worker.js')
