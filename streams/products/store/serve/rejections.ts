import type { IncomingHttpHeaders } from 'node:http'
import type { SchedulerLike } from 'rxjs'
import type { HandshakeRejection } from '../../../base/http/hosts.js'
import type { ReportError } from './access.js'

/** For the developer of the page. A close frame holds 123 bytes. */
const reasons: Readonly<Record<HandshakeRejection['_tag'], string>> = {
  BadHost: 'The Host header is not a host name.',
  UnknownHost: 'The server does not know itself by this host name: add it to hostNames.',
  ForeignOrigin: 'Pages of this origin may not connect: serve the page from here, or add its origin to corsOrigins.',
}

/** Anyone can cause these warnings, and a refused page tries again. So each comes once an hour, and few in all. */
const maxPerHour = 20
const hourMs = 3_600_000
const maxHeaderLength = 300

/** Makes the function that names a refused origin or host in the log, and returns the reason for the page. */
export const rejectionReporter = (
  report: ReportError,
  scheduler: SchedulerLike,
): ((rejection: HandshakeRejection, headers: IncomingHttpHeaders) => string) => {
  const reportedAt = new Map<string, number>()
  return ({ _tag }, headers) => {
    const header = _tag === 'ForeignOrigin' ? 'origin' : 'host'
    const what = `A page with the ${header} ${JSON.stringify(headers[header]?.slice(0, maxHeaderLength))} is refused`
    for (const [earlier, at] of reportedAt) if (scheduler.now() - at >= hourMs) reportedAt.delete(earlier)
    if (!reportedAt.has(what) && reportedAt.size < maxPerHour) {
      reportedAt.set(what, scheduler.now())
      report(what, reasons[_tag])
    }
    return reasons[_tag]
  }
}
