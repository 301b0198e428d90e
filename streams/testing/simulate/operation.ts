/** An operation of a client, as the client saw it. `return` is null if it never got an answer. */
export interface SimulatedOperation {
  readonly client: number
  readonly key: string
  readonly call: number
  readonly return: number | null
  readonly input: unknown
  readonly output: unknown
}
