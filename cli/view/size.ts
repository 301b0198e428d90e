/** A terminal whose size nobody has set reports 0, as a serial line does, or `script` without a terminal of its own. */
export const sizeOf = ({ columns, rows }: { readonly columns: number; readonly rows?: number }) => ({
  columns: columns || 80,
  rows: rows || 24,
})
