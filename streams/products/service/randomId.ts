/** 64 random bits, as 16 hexadecimal digits. `random` is uniform in [0, 1). */
export const randomId = (random: () => number): string => Array.from({ length: 16 }, () => Math.floor(random() * 16).toString(16)).join('')
