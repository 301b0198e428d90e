/* Uses the page of docs/angular.md in several tabs. The server of that guide runs only after a request for `/start`. */

/** A frame stands in for a tab, with its own locks and connections, because `window.open` fails in headless Firefox. */
const openTab = () => document.documentElement.appendChild(Object.assign(document.createElement('iframe'), { src: '/index.html' }))

const shows = async (tab, text) => {
  const shown = () => tab.contentDocument.body?.textContent ?? ''
  for (const end = Date.now() + 60_000; !shown().includes(text); await new Promise((resolve) => setTimeout(resolve, 100)))
    if (Date.now() > end) throw new Error(`${navigator.userAgent} shows "${shown()}", and not "${text}"`)
}
const click = (tab, name) => [...tab.contentDocument.querySelectorAll('button')].find(({ textContent }) => textContent === name).click()

const visit = async () => {
  const closing = openTab()
  await shows(closing, 'Cups: 0')
  click(closing, 'Vote')
  click(closing, 'Add a cup')
  await shows(closing, 'Cups: 1')
  await shows(closing, 'Tea: 1, confirmed: 0, saved: true')
  closing.remove()

  const first = openTab()
  await shows(first, 'Tea: 1, confirmed: 0')
  await fetch('/start')
  await shows(first, 'Tea: 1, confirmed: 1')

  const second = openTab()
  await shows(second, 'Cups: 1')
  click(second, 'Vote')
  click(second, 'Add a cup')
  await shows(first, 'Tea: 2, confirmed: 2')
  await shows(first, 'Cups: 2')
  first.remove()
  click(second, 'Add a cup')
  await shows(second, 'Cups: 3')
}

visit().then(
  () => fetch('/told', { method: 'POST' }),
  (error) => fetch('/failed', { method: 'POST', body: `${error}\n${error.stack}` }),
)
