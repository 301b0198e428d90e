/** A page that follows the issues of one team, in its view and with a query. */
import { filter, firstValueFrom, timeout } from 'rxjs'
import { connectStore, remoteQueries } from 'rxraft/store'
import { issueOf, issues } from './app.mjs'

/** Resolves when the page has made its edits, and has seen each in its query. */
globalThis.visit = async (url, team, edits) => {
  const page = connectStore({ url, token: String(team), slices: { issues }, queries: remoteQueries() })
  const board$ = page.query$('board', team)
  board$.subscribe()
  for (let edit = 0; edit < edits; edit++) {
    // The empty title puts the issue first.
    const issue = { ...issueOf(team), id: `page${team}`, title: '' }
    await page.dispatch(issues.filed([issue])).result()
    const shown$ = board$.pipe(filter(({ value }) => JSON.stringify(value ?? null).includes(issue.text)))
    await firstValueFrom(shown$.pipe(timeout(60_000)))
  }
}
