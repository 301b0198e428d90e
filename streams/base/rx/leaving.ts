/**
 * The resources that this process is releasing, by name: a lock, a directory. A release takes a moment, and `gone`
 * resolves after it. So a server that is started again at once is not refused because of its previous run.
 */
export class Leaving {
  private readonly names = new Map<string, Promise<unknown>>()

  /** `name` is free once `given` has ended, with or without success. */
  add(name: string, given: Promise<unknown>): void {
    const ended = Promise.allSettled([this.gone(name), given])
    this.names.set(name, ended)
    void ended.then(() => this.names.get(name) === ended && this.names.delete(name))
  }

  gone(name: string): Promise<unknown> {
    return this.names.get(name) ?? Promise.resolve()
  }
}
