import { harmless } from './paint.js'
import type { Happened } from '../../streams/products/kv/dashboard/event.js'
import { printable } from '../../streams/base/text/printable.js'

/** Text for people and grep, or JSON for programs. */
export type LogFormat = 'text' | 'json'

/** `info`, or `warn` if an operator should look. */
const levelOf = ({ severity }: Pick<Happened, 'severity'>): string => (severity === 'Bad' ? 'warn' : 'info')

/** An event as one line of the log. */
export const logLine = (format: LogFormat, { at, server, severity, text }: Omit<Happened, '_tag'>): string => {
  const time = new Date(at).toISOString()
  const level = levelOf({ severity })
  return format === 'json'
    ? `${printable(JSON.stringify({ time, level, server, message: text }))}\n`
    : `${time}  ${level}  ${server}  ${harmless(text)}\n`
}
