import type { BrowserContextOptions, Page } from 'playwright-core'

/** What must be true of a page. `url` is its address. The page is a new one, with these options. */
export interface Check {
  readonly name: string
  readonly options?: BrowserContextOptions
  readonly check: (page: Page, url: string) => Promise<void>
}

/** A page, and how to open it. */
export interface Site {
  /** Its folder in `web/` or in `examples/`. */
  readonly name: string
  /**
   * Serves the page. A page of `web/` was built into `folder`, and an example puts its page there. The checks may put
   * pictures into `shots`.
   */
  readonly open: (folder: string, shots: string | null) => Promise<{ readonly url: string; readonly close: () => Promise<void> }>
  readonly checks: ReadonlyArray<Check>
}
