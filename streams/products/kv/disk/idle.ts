/** Lets work wait for the end of the command that is being applied: until then, its store is a draft. */
export class Idle {
  private waiting: (() => void)[] | null = null

  beginCommand(): void {
    this.waiting = []
  }

  endCommand(): void {
    const { waiting } = this
    this.waiting = null
    for (const act of waiting ?? []) act()
  }

  /** Calls `act` at once, or at the end of the command. */
  run<T>(act: () => T): Promise<T> {
    return new Promise((resolve, reject) => {
      const now = (): void => {
        try {
          resolve(act())
        } catch (error) {
          reject(error as Error)
        }
      }
      if (this.waiting === null) now()
      else this.waiting.push(now)
    })
  }
}
