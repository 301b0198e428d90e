/**
 * The size of a terminal, or 80 × 24 if it reports 0. A serial line reports 0, and so does `script` if it was started
 * without a terminal.
 */
export const sizeOf = ({ columns, rows }: { readonly columns: number; readonly rows?: number }) => ({
  columns: columns || 80,
  rows: rows || 24,
})
