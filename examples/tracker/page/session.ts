import { BehaviorSubject } from 'rxjs'
import { connectStore, offlineStorage, remoteQueries } from 'rxraft/store'
import { app, type Command } from '../app.js'
import type { queries } from '../server/access.js'

/* The connection of this tab, and the place that it shows. */

/** The login is a placeholder: see `authenticate`. Each tab has its own, so that you can try two users. */
export const user = sessionStorage.getItem('user') ?? ''

/** A replica writes these into the page. Under `npm run dev`, Vite serves it, and passes `/store` on. */
const origins = document.documentElement.dataset['origins']
const url = (origins || location.origin).split(',').map((origin) => `${origin.replace(/^http/, 'ws')}/store`)
if (origins !== undefined && isSecureContext) void navigator.serviceWorker.register('/worker.js')

const offline = offlineStorage({ name: 'tracker', user })
export const page = connectStore({ ...app, url, token: user, offline, queries: remoteQueries<typeof queries>() })

/** Why the last command has failed. */
export const problem$ = new BehaviorSubject<string | null>(null)

/** The page shows the effect at once. If the server then declines the command, the effect goes, and the reason shows. */
export const send = async (command: Command): Promise<void> => {
  try {
    problem$.next(null)
    const outcome = await page.dispatch(command).outcome()
    if (outcome._tag === 'Declined') problem$.next(String(outcome.reason))
  } catch (error) {
    problem$.next(error instanceof Error ? error.message : String(error))
  }
}

page.restored$.subscribe(({ event }) => {
  if (event._tag !== 'Reduced')
    problem$.next(`An earlier edit was not saved: ${event._tag === 'Declined' ? String(event.reason) : event._tag}`)
})

export const logOut = async (): Promise<void> => {
  if (page.status.getState().pending > 0 && !confirm('Some edits are not sent yet, and will be lost.')) return
  await offline.erase()
  sessionStorage.removeItem('user')
  location.reload()
}
