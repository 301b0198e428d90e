/** Collects the objects whose names sort first. It holds at most twice `limit` of them, however many it is given. */
export class FirstByName<Named extends { readonly name: string }> {
  private kept: Named[] = []
  private last: Named | undefined

  constructor(private readonly limit: number) {}

  /** False if this name and all later ones are known to be beyond the limit. */
  hasRoomFor(name: string): boolean {
    return this.last === undefined || name <= this.last.name
  }

  add(object: Named): void {
    if (!this.hasRoomFor(object.name)) return
    if (this.kept.push(object) < 2 * this.limit) return
    this.kept = this.sorted()
    this.last = this.kept.at(-1)
  }

  sorted(): Named[] {
    return this.kept.sort((a, b) => (a.name < b.name ? -1 : 1)).slice(0, this.limit)
  }
}
