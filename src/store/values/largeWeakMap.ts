/**
 * A `WeakMap` for many millions of objects. The V8 of Node 20 and 22 has only 2^21 hash values for objects, so one map
 * becomes slow beyond that many. New keys go into a ring of maps, a block into each.
 */
export class LargeWeakMap<Value> {
  /** The map that takes new keys comes first. */
  private readonly maps = [new WeakMap<object, Value>()]
  #added = 0

  constructor(
    private readonly keysPerBlock = 1 << 19,
    private readonly maxMaps = 8,
  ) {}

  get(key: object): Value | undefined {
    for (const map of this.maps) {
      const value = map.get(key)
      if (value !== undefined) return value
    }
    return undefined
  }

  set(key: object, value: Value): void {
    const { maps } = this
    for (const map of maps) if (map.has(key)) return void map.set(key, value)
    maps[0]!.set(key, value)
    if (++this.#added % this.keysPerBlock === 0) maps.unshift(maps.length < this.maxMaps ? new WeakMap() : maps.pop()!)
  }
}
