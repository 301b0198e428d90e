/*
 * Timers that go on in a hidden page. Browsers slow down the timers of such a page, to one a minute at worst, but not
 * those of its workers. So a small worker keeps the time, and posts a message when it is up.
 */

interface Timekeeper {
  postMessage(message: readonly [id: number, delayMs: number | null]): void
  addEventListener(type: 'message', listener: (event: { readonly data: number }) => void): void
}

/** The program of the worker. It is a text, because a bundler would need configuration for a file of its own. */
const program = `
const timers = new Map()
onmessage = ({ data: [id, delayMs] }) => {
  clearTimeout(timers.get(id))
  timers.delete(id)
  if (delayMs !== null) timers.set(id, setTimeout(() => { timers.delete(id); postMessage(id) }, delayMs))
}`

const tasks = new Map<number, () => void>()
let lastId = 0
let timekeeper: Pick<Timekeeper, 'postMessage'> | undefined

const begin = (): Pick<Timekeeper, 'postMessage'> => {
  const { Worker } = globalThis as unknown as { readonly Worker: new (url: string) => Timekeeper }
  try {
    const worker = new Worker(URL.createObjectURL(new Blob([program], { type: 'text/javascript' })))
    worker.addEventListener('message', ({ data }) => tasks.get(data)?.())
    return worker
  } catch {
    return { postMessage: () => undefined }
  }
}

/**
 * Runs `task` after `delayMs`, also while the page is hidden. Returns a function that cancels it. The page has a timer
 * of its own beside the worker's, because its policy may forbid the worker.
 */
export const startWorkerTimer = (task: () => void, delayMs: number): (() => void) => {
  const worker = (timekeeper ??= begin())
  const id = ++lastId
  const cancel = (): void => {
    tasks.delete(id)
    clearTimeout(own)
    worker.postMessage([id, null])
  }
  const run = (): void => {
    cancel()
    task()
  }
  const own = setTimeout(run, delayMs)
  tasks.set(id, run)
  worker.postMessage([id, delayMs])
  return cancel
}
