import { defer, Observable, type ObservableInput } from 'rxjs'

/** Makes a cold stream that calls `work` when all earlier ones have ended. */
export type OneAtATime = <A>(work: () => ObservableInput<A>) => Observable<A>

export const oneAtATime = (): OneAtATime => {
  /** The first one is in flight. */
  const queue: (() => void)[] = []
  return (work) =>
    new Observable((subscriber) => {
      const begin = (): void => void defer(work).subscribe(subscriber)
      queue.push(begin)
      subscriber.add(() => {
        const position = queue.indexOf(begin)
        queue.splice(position, 1)
        if (position === 0) queue[0]?.()
      })
      if (queue[0] === begin) begin()
    })
}
