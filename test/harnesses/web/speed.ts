import type { Browser, Page } from 'playwright-core'

const loads = 5
const watchedMs = 5_000

/** Frames a second that the page shows. */
const framesIn = (page: Page): Promise<number> =>
  page.evaluate(
    (forMs) =>
      new Promise<number>((resolve) => {
        const began = performance.now()
        let frames = 0
        const onFrame = (at: number): void => {
          frames++
          if (at - began < forMs) requestAnimationFrame(onFrame)
          else resolve((frames * 1_000) / (at - began))
        }
        requestAnimationFrame(onFrame)
      }),
    watchedMs,
  )

const median = (values: ReadonlyArray<number>): number => [...values].sort((a, b) => a - b)[values.length >> 1]!

/**
 * How long the playground takes to its first picture, and how many frames a second it shows while five servers run in
 * real time. An empty page in the same browser says what the machine can do.
 */
export const speedOf = async (browser: Browser, url: string): Promise<string> => {
  const firstMs: number[] = []
  for (let n = 0; n < loads; n++) {
    const page = await browser.newPage()
    await page.goto(url)
    await page.locator('.server').first().waitFor()
    firstMs.push(await page.evaluate(() => performance.getEntriesByName('first-contentful-paint')[0]!.startTime))
    await page.close()
  }
  const empty = await browser.newPage()
  const most = await framesIn(empty)
  await empty.close()
  const page = await browser.newPage()
  await page.goto(`${url}#seed=1&servers=5&until=1000`)
  await page.getByLabel('Speed').selectOption('1')
  await page.getByRole('button', { name: 'Run', exact: true }).click()
  const frames = await framesIn(page)
  await page.close()
  return `first picture after ${median(firstMs).toFixed(0)} ms; ${frames.toFixed(0)} frames a second with five servers in real time, ${most.toFixed(0)} in an empty page`
}
