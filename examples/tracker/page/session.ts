/// <reference types="vite/client" />
import { BehaviorSubject, concat, filter, map, of, pairwise, startWith, switchMap, timer } from 'rxjs'
import { connectStore, offlineStorage, remoteQueries, type StoreCommand } from 'rxraft/store'
import { app, type Command } from '../app.ts'
import type { queries } from '../server/access.ts'
import { forgetLogin, logIn, token, user } from './login.ts'

/* The connection of this tab. */

/** A replica writes these into the page. Under `npm run dev`, Vite serves it, and passes `/store` on. */
const origins = document.documentElement.dataset['origins']
const url = (origins || location.origin).split(',').map((origin) => `${origin.replace(/^http/, 'ws')}/store`)
if (origins !== undefined && isSecureContext) void navigator.serviceWorker.register('/worker.js')

const offline = offlineStorage({ name: 'tracker', user })
export const page = connectStore({ ...app, url, token, offline, queries: remoteQueries<typeof queries>() })

// Vite would run this file again at a save, and leave the former connection open.
import.meta.hot?.accept(() => location.reload())

/** What the user must know, until they dismiss it. */
export const notice$ = new BehaviorSubject<ReadonlyArray<string>>([])
const notify = (notice: string): void => notice$.next([...notice$.value, notice])

/** A failed edit vanishes from the screen, so its notice repeats what the user has typed. */
const nameOf = ({ payload }: StoreCommand): string => {
  const { text, title, user } = Object(payload) as Record<string, string | undefined>
  const typed = typeof payload === 'string' ? payload : (text ?? title ?? user)
  return typed === undefined ? 'An edit' : `“${typed}”`
}

/** The page shows the effect at once. If the server then declines the command, the effect goes, and the reason shows. */
export const send = async (command: Command): Promise<void> => {
  try {
    const outcome = await page.dispatch(command).outcome()
    if (outcome._tag === 'Declined') notify(`${nameOf(command)} was not saved. ${String(outcome.reason)}`)
  } catch (error) {
    notify(`${nameOf(command)} has failed. ${error instanceof Error ? error.message : String(error)}`)
  }
}

page.restored$.subscribe(({ command, event }) => {
  if (event._tag !== 'Reduced' && event._tag !== 'Indeterminate')
    notify(`${nameOf(command)} was not saved. ${event._tag === 'Declined' ? String(event.reason) : event._tag}`)
})

// Such an edit is not sent again by itself, so the user decides.
page.handedBack$.subscribe((command) => notify(`${nameOf(command)} may not have been saved. Check it.`))

/**
 * True once edits have waited for some seconds, and none has ended. A dead connection or a cluster without a majority
 * looks fine for much longer.
 */
export const isStuck$ = new BehaviorSubject(false)
page.status$
  .pipe(
    map(({ pending }) => pending),
    startWith(0),
    pairwise(),
    filter(([before, pending]) => before === 0 || pending < before),
    switchMap(([, pending]) => concat(of(false), pending === 0 ? [] : timer(4_000).pipe(map(() => true)))),
  )
  .subscribe(isStuck$)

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
