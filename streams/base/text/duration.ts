/** `7 s`, `3 min 20 s`, `2 h 05 min`, `4 d 03 h`. */
export const duration = (ms: number): string => {
  const s = Math.floor(ms / 1000)
  const [m, h, d] = [Math.floor(s / 60), Math.floor(s / 3600), Math.floor(s / 86_400)]
  if (s < 60) return `${s} s`
  if (m < 60) return `${m} min ${two(s % 60)} s`
  return h < 24 ? `${h} h ${two(m % 60)} min` : `${d} d ${two(h % 24)} h`
}

const two = (n: number): string => String(n).padStart(2, '0')
