import type { Browser } from 'playwright-core'
import { timeoutMs } from './site.js'

/** It throws in the page as soon as that has lost its heading. */
const watchForBlank = `new MutationObserver(() => {
  if (document.querySelector('h1') !== null) window.wasShown = true
  else if (window.wasShown) throw new Error('The page is blank.')
}).observe(document, { childList: true, subtree: true })`

/** The page of a user. `script` takes the place of the one for the active version. `errors` gets all that it throws. */
export const openTab = async (browser: Browser, origin: string, user: string, errors: string[], script?: string) => {
  const page = await browser.newPage({ serviceWorkers: 'block' })
  page.setDefaultTimeout(timeoutMs)
  page.on('pageerror', ({ message }) => errors.push(`${user}: ${message}`))
  await page.addInitScript(`localStorage.setItem('token', '${user}'); ${watchForBlank}`)
  if (script !== undefined) await page.route('**/main.js', (route) => route.continue({ url: origin + script }))
  await page.goto(origin)
  return {
    shows: (text: string | RegExp): Promise<void> => page.getByText(text).first().waitFor(),
    click: (name: string): Promise<void> => page.getByRole('button', { name, exact: true }).click(),
    setOffline: (isOffline: boolean): Promise<void> => page.context().setOffline(isOffline),
  }
}
