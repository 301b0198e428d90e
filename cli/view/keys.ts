import { kill, pid } from 'node:process'
import { stripVTControlCharacters } from 'node:util'
import { fromEvent, Observable } from 'rxjs'
import type { Io } from '../io.js'

/** Ctrl-C, Ctrl-D and q. */
export const isEndingKey = (key: string): boolean => ['\u0003', '\u0004', 'q'].includes(key)

/**
 * Reads single keys, so that they do not appear in the picture. Ctrl-Z calls `leave`, and then stops the process until
 * `fg`. Windows cannot stop a process, so that key is ignored there.
 */
export const keysOf = (stdin: Io['stdin'], leave: () => void): Observable<string> =>
  new Observable<string>((subscriber) => {
    const press = (bytes: Buffer): void => {
      // A key such as Delete sends a sequence with digits in it.
      for (const key of stripVTControlCharacters(bytes.toString('latin1'))) {
        if (key !== '\u001a') subscriber.next(key)
        else if (process.platform !== 'win32') suspend()
      }
    }
    const suspend = (): void => {
      leave()
      stdin.setRawMode(false)
      kill(pid, 'SIGSTOP')
    }
    stdin.setRawMode(true)
    stdin.on('data', press)
    subscriber.add(fromEvent(process, 'SIGCONT').subscribe(() => void stdin.setRawMode(true)))
    return () => {
      stdin.off('data', press)
      stdin.setRawMode(false)
      stdin.pause()
      stdin.unref()
    }
  })
