/// <reference types="vite/client" />
import { BehaviorSubject } from 'rxjs'
import { connectStore, offlineStorage, remoteQueries, type StoreCommand } from 'rxraft/store'
import { app, type Command } from '../app.js'
import type { queries } from '../server/access.js'
import { forgetLogin, logIn, token, user } from './login.js'

/* The connection of this tab. */

/** A replica writes these into the page. Under `npm run dev`, Vite serves it, and passes `/store` on. */
const origins = document.documentElement.dataset['origins']
const url = (origins || location.origin).split(',').map((origin) => `${origin.replace(/^http/, 'ws')}/store`)
if (origins !== undefined && isSecureContext) void navigator.serviceWorker.register('/worker.js')

const offline = offlineStorage({ name: 'tracker', user })
export const page = connectStore({ ...app, url, token, offline, queries: remoteQueries<typeof queries>() })

// Vite would run this file again at a save, and leave the former connection open.
import.meta.hot?.accept(() => location.reload())

/** Why the last command has failed. */
export const problem$ = new BehaviorSubject<string | null>(null)

/** Edits that may have been saved. None is sent again by itself, so the user decides. */
export const unsure$ = new BehaviorSubject<ReadonlyArray<StoreCommand>>([])
page.handedBack$.subscribe((command) => unsure$.next([...unsure$.value, command]))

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
  if (event._tag !== 'Reduced' && event._tag !== 'Indeterminate')
    problem$.next(`An earlier edit was not saved: ${event._tag === 'Declined' ? String(event.reason) : event._tag}`)
})

/** The edits that have waited for the login are sent now. */
export const logInAgain = (): void => {
  logIn(user)
  void page.renewToken()
}

const showLogin = (): void => {
  forgetLogin()
  location.reload()
}

export const logOut = async (): Promise<void> => {
  if (page.status.getState().pending > 0 && !confirm('Some edits are not sent yet, and will be lost.')) return
  await offline.erase().catch((error: unknown) => {
    alert(`Your data may still be stored in this browser. ${String(error)}`)
    showLogin()
  })
}

// A logout ends all tabs of this user.
offline.erased$.subscribe(showLogin)
