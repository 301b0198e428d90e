/** A cluster has at most 32 members. The rest is room for their earlier runs, and for servers that are no members. */
export const maxLinks = 256

/** The values of the links that were used last. */
export class Recent<A> {
  private readonly values = new Map<string, A>()

  get(key: string): A | undefined {
    return this.values.get(key)
  }

  set(key: string, value: A): void {
    this.values.delete(key)
    this.values.set(key, value)
    if (this.values.size > maxLinks) this.values.delete(this.values.keys().next().value!)
  }
}
