import { done, history, names } from './browser.js'
import { keepPromises } from './sinks.js'

/** The page in a real browser posts its result, like page.cjs, to the program that shows it. */
const post = (path, body) => fetch(path, { method: 'POST', body })
addEventListener('error', ({ message }) => post('/failed', message))
done.then(keepPromises).then(
  () => post('/told', JSON.stringify({ ...names, history })),
  (error) => post('/failed', String(error)),
)
