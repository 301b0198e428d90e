import { strict as assert } from 'node:assert'
import { readdirSync, readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import type { Locator, Page } from 'playwright-core'
import type { Check } from './site.js'

/** The most that a page may load, compressed. It is set a little above the largest page. */
const maxBytes = 212_000

/** The most that may move by itself, as browsers measure it. */
const maxShift = 0.01

const axe = createRequire(join(process.cwd(), 'package.json')).resolve('axe-core/axe.min.js')

interface Finding {
  readonly id: string
  readonly impact: string
  readonly nodes: ReadonlyArray<{ readonly html: string }>
}

export const isUsable = async (page: Page): Promise<void> => {
  await page.evaluate(readFileSync(axe, 'utf8'))
  const findings = (await page.evaluate('axe.run().then(({ violations }) => violations)')) as ReadonlyArray<Finding>
  const serious = findings.filter(({ impact }) => impact === 'serious' || impact === 'critical')
  assert.deepEqual(
    serious.map(({ id, nodes }) => `${id}: ${nodes[0]!.html}`),
    [],
  )
}

const shiftIn = (page: Page): Promise<number> =>
  page.evaluate(`new Promise((resolve) =>
    new PerformanceObserver((list) => resolve(list.getEntries().reduce((sum, { value }) => sum + value, 0))).observe({ type: 'layout-shift', buffered: true }) ??
    requestAnimationFrame(() => requestAnimationFrame(() => resolve(0))))`)

/** Fails if more of the page has moved than a reader bears. */
export const staysInPlace = async (page: Page): Promise<void> => {
  const shift = await shiftIn(page)
  assert.ok(shift <= maxShift, `its parts move by ${shift}`)
}

export const laptop = { width: 1_366, height: 768 }
export const phone = { width: 390, height: 844 }

/** Fails unless there are `count` such parts, and each can be seen without scrolling sideways. */
export const fitsTheWidth = async (parts: Locator, count: number): Promise<void> => {
  assert.equal(await parts.count(), count)
  for (const part of await parts.all()) {
    const box = await part.boundingBox()
    assert.ok(
      box !== null && box.x >= 0 && box.x + box.width <= parts.page().viewportSize()!.width,
      `${await part.textContent()} is hidden`,
    )
  }
}

/** Fails unless all of a part can be seen without scrolling. */
export const isInView = async (part: Locator): Promise<void> => {
  const box = await part.boundingBox()
  const screen = part.page().viewportSize()
  assert.ok(box !== null && screen !== null)
  const fits = box.x >= 0 && box.x + box.width <= screen.width && box.y >= 0 && box.y + box.height <= screen.height
  assert.ok(fits, `${await part.textContent()} is at ${box.x}, ${box.y}`)
}

type Checks = Readonly<Record<string, Check['check']>>

/** Each check once on a laptop, and once on a phone. */
export const onEachScreen = (checks: Checks): Checks =>
  Object.fromEntries(
    Object.entries(checks).flatMap(([name, check]) =>
      Object.entries({ laptop, phone }).map(([device, screen]) => [
        `${name}, on a ${device}`,
        (page: Page, url: string) => page.setViewportSize(screen).then(() => check(page, url)),
      ]),
    ),
  )

const screens = [360, 1_440].flatMap((width) => (['light', 'dark'] as const).map((colorScheme) => ({ width, colorScheme })))

/** The checks of the page `name`, whose files are in `folder`. With `shots`, each screen becomes a picture there. */
export const looks = (name: string, folder: string, shots: string | null): ReadonlyArray<Check> => [
  ...screens.map(({ width, colorScheme }) => ({
    name: `${name} fits a screen of ${width} pixels, ${colorScheme}, and can be read by a screen reader`,
    options: { viewport: { width, height: 800 }, colorScheme },
    check: async (page: Page, url: string): Promise<void> => {
      await page.goto(url)
      await page.getByRole('heading', { level: 1 }).waitFor()
      assert.ok(((await page.evaluate('document.documentElement.scrollWidth')) as number) <= width, 'it is wider than the screen')
      await staysInPlace(page)
      await isUsable(page)
      // A picture of the whole page resizes the window, and so moves its parts.
      if (shots !== null) await page.screenshot({ path: join(shots, `${name}-${width}-${colorScheme}.png`), fullPage: true })
    },
  })),
  {
    name: `${name} loads at most ${maxBytes} bytes`,
    check: () => {
      const loaded = readdirSync(folder).filter((file) => /\.(html|js|css)$/.test(file))
      const bytes = loaded.reduce((sum, file) => sum + gzipSync(readFileSync(join(folder, file))).length, 0)
      assert.ok(bytes <= maxBytes, `it loads ${bytes} bytes`)
      return Promise.resolve()
    },
  },
]
