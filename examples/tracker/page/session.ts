/// <reference types="vite/client" />
import { BehaviorSubject, concat, distinctUntilChanged, exhaustMap, filter, map, of, pairwise, startWith, switchMap, timer } from 'rxjs'
import { connectStore, DispatchError, type DispatchFailure, offlineStorage, remoteQueries, type StoreCommand } from 'rxraft/store'
import { z } from 'zod'
import { app, type Command, type IssueRef, keyOf, type State, work } from '../app.ts'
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

/** `text` is a comment that is too long for the message. */
const Notices = z.array(z.object({ message: z.string(), text: z.string().optional() }))

/** What the user must know, until they dismiss it. It may have the only copy of their text, so the tab keeps it. */
export const notice$ = new BehaviorSubject(Notices.parse(JSON.parse(sessionStorage.getItem('notices') ?? '[]')))
notice$.subscribe((notices) => sessionStorage.setItem('notices', JSON.stringify(notices)))
const notify = (message: string, text?: string): void => notice$.next([{ message, text }, ...notice$.value])

const longTextOf = (command: StoreCommand): string | undefined =>
  work.commented.match(command) && command.payload.text.length > 100 ? command.payload.text : undefined

/** A failed edit vanishes from the screen, so its name has its issue, and repeats what the user has typed. */
const nameOf = (command: StoreCommand, ...states: ReadonlyArray<State>): string => {
  const { payload } = command
  const { on, team = '', id = '', text, title, user } = Object(payload) as Record<string, string | undefined> & { on?: IssueRef }
  const key = keyOf(on?.team ?? team, on?.id ?? id)
  const known = states.map(({ work }) => work.issues.get(key)).find(Boolean)
  const issue = known === undefined ? 'an issue' : `“${known.title}”`
  if (work.founded.match(command)) return `The team “${String(payload)}”`
  if (work.filed.match(command)) return `The issue “${title}”`
  if (text !== undefined) return `Your comment on ${issue}${longTextOf(command) ? '' : ` (“${text}”)`}`
  if (title !== undefined) return `The new title of ${issue} (“${title}”)`
  if (user !== undefined) return `Your change of the member “${user}”`
  return id === '' ? 'Your change' : `Your change of ${issue}`
}

/** Only the reason of a reducer is written for users. Other failures have advice for you, so they go to the console. */
const notifyFailure = (command: StoreCommand, name: string, failure: DispatchFailure): void => {
  const say = (what: string): void => notify(`${name} ${what}`, longTextOf(command))
  if (failure._tag === 'Declined') return say(`was not saved. ${typeof failure.reason === 'string' ? failure.reason : ''}`)
  console.warn(name, failure)
  // Such an edit may have been applied, so the user decides whether to repeat it.
  if (failure._tag === 'Indeterminate') say('may not have been saved. Check it.')
  else say('was not saved. Try again later.')
}

/** The name of this tab's newest edit, until that has ended. */
export const lastEdit$ = new BehaviorSubject('')

/** The page shows the effect at once. If the server declines the command, the effect goes, and the reason shows. */
export const send = async (command: Command): Promise<void> => {
  const name = nameOf(command, page.optimistic.getState())
  lastEdit$.next(name)
  try {
    await page.dispatch(command)
  } catch (error) {
    notifyFailure(command, name, error instanceof DispatchError ? error.reason : { _tag: 'Refused', message: String(error) })
  }
  if (lastEdit$.value === name) lastEdit$.next('')
}

// The edits of a closed tab end here. An issue that was deleted meanwhile is only in the stored state.
let stored = page.optimistic.getState()
page.optimistic$.pipe(filter(() => page.status.getState().phase === 'Restored')).subscribe((state) => (stored = state))
page.restored$.subscribe(({ command, event }) => {
  if (event._tag !== 'Reduced') notifyFailure(command, nameOf(command, page.optimistic.getState(), stored), event)
})

// The notices above cover these edits too, as `Indeterminate`.
page.handedBack$.subscribe((command) => console.warn('This command is not sent again.', command))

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

/** The unsent edits of all tabs, while this one is offline. After a reload, another tab may have taken this tab's. */
export const inAllTabs$ = new BehaviorSubject(0)
page.connection$
  .pipe(
    map(({ _tag }) => _tag === 'Following'),
    distinctUntilChanged(),
    switchMap((isOnline) => (isOnline ? of(0) : timer(1_000, 1_000).pipe(exhaustMap(() => offline.countPending().catch(() => 0))))),
  )
  .subscribe(inAllTabs$)

/** The edits that have waited for the login are sent now. */
export const logInAgain = (): void => {
  logIn(user)
  void page.renewToken()
}

const showLogin = (): void => {
  forgetLogin()
  location.replace('/') // The next user does not begin in the team of this one.
}

export const logOut = async (): Promise<void> => {
  // This counts the edits of all tabs. A database that does not answer may have some too.
  const pending = await offline.countPending().catch(() => null)
  if (pending !== 0 && !confirm(`Some edits ${pending === null ? 'may not be' : 'are not'} sent yet, and will be lost.`)) return
  await offline.erase().catch((error: unknown) => {
    console.warn(error)
    alert('Your data may still be stored in this browser. Clear the data of this site in its settings.')
    showLogin()
  })
}

// A logout ends all tabs of this user.
offline.erased$.subscribe(showLogin)
