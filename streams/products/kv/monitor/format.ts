export { duration } from '../../../base/text/duration.js'

/** 1234567 as `1,234,567`, in every locale. */
export const count = (n: number): string => String(Math.round(n)).replace(/\B(?=(\d{3})+$)/g, ',')

/** `1 key`, `2 keys`, `1,000 entries`: a count with its noun. */
export const counted = (n: number, one: string, many = `${one}s`): string => `${count(n)} ${Math.round(n) === 1 ? one : many}`

const units = ['kB', 'MB', 'GB', 'TB'] as const

/** At least three digits, and no more than needed: `999 B`, `1.2 kB`, `64 MB`. */
export const size = (bytes: number): string => {
  if (bytes < 1000) return `${bytes} B`
  let scaled = bytes
  for (const unit of units) {
    scaled /= 1000
    if (scaled < 999.5) return `${scaled < 9.95 ? scaled.toFixed(1) : scaled.toFixed(0)} ${unit}`
  }
  return `${count(scaled)} TB`
}
