import { Command, InvalidArgumentError } from 'commander'

/** A command for developers. It prints its help, and exits with 2 if its arguments make no sense. */
export const tool = (name: string, description: string): Command =>
  new Command(`npm run harness -- ${name}`).description(description).exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? 0 : 2))

/** Reads a whole number from 1 on. */
export const count = (text: string): number => {
  const number = Number(text)
  if (Number.isSafeInteger(number) && number >= 1) return number
  throw new InvalidArgumentError('It is a whole number from 1 on.')
}

/** Reads the next of several such numbers. */
export const counts = (text: string, before: ReadonlyArray<number> = []): ReadonlyArray<number> => [...before, count(text)]

/** Reads a number above 0. */
export const amount = (text: string): number => {
  const number = Number(text)
  if (number > 0) return number
  throw new InvalidArgumentError('It is a number above 0.')
}
