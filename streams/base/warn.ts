/** The only place where the library writes to the console: for a mistake that the program would never notice. */
export const warn = (message: string): void => console.warn(`rxraft: ${message}`)
