/** Draws the path of the next request. */
export type Request = () => string

/** Draws an account. */
type Draw = () => number

const uniform =
  (rows: number): Draw =>
  () =>
    Math.floor(Math.random() * rows)

/** The chance of account i is proportional to 1 / (i + 1) ** 1.5. So account 0 is in 63 % of all transfers. */
const zipf = (rows: number): Draw => {
  let total = 0
  const sums = Float64Array.from({ length: rows }, (_, i) => (total += (i + 1) ** -1.5))
  return () => {
    const wanted = Math.random() * total
    let [low, high] = [0, rows - 1]
    while (low < high) {
      const middle = (low + high) >> 1
      if (sums[middle]! < wanted) low = middle + 1
      else high = middle
    }
    return low
  }
}

const transfers =
  (draw: Draw): Request =>
  () => {
    const from = draw()
    let to = draw()
    while (to === from) to = draw()
    return `/transfer/${from}/${to}`
  }

const each =
  (operation: () => string, draw: Draw): Request =>
  () =>
    `/${operation()}/${draw()}`

/** The requests of each workload, for so many rows. */
export const workloads = {
  /** Changes one random row. */
  row: (rows: number) => each(() => 'add', uniform(rows)),
  /** Changes an indexed field of one random row. */
  index: (rows: number) => each(() => 'score', uniform(rows)),
  /** Checks the funds of one random account, and moves money to another. */
  transfers: (rows: number) => transfers(uniform(rows)),
  /** The same, but most transfers meet on a few accounts. */
  skewed: (rows: number) => transfers(zipf(rows)),
  /** 95 % of the requests read a row, and see every acknowledged write. The others change one. */
  reads: (rows: number) => each(() => (Math.random() < 0.95 ? 'get' : 'add'), uniform(rows)),
} satisfies Record<string, (rows: number) => Request>

export type Workload = keyof typeof workloads

export const workloadNames = Object.keys(workloads) as ReadonlyArray<Workload>

export const isWrite = (path: string): boolean => !path.startsWith('/get/')
