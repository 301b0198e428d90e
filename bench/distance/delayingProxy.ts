import { connect, createServer, type Socket } from 'node:net'

/*
 * A process that passes TCP on between ports of this machine, and delays it in each direction. Its arguments are the
 * delay in milliseconds, and routes as `FROM:TO`. It loses nothing, and does not limit the bandwidth.
 */

const [oneWayMs, ...routes] = process.argv.slice(2)
const host = '127.0.0.1'

/** Timers of the same length fire in their order, so the bytes keep theirs. */
const later = (act: () => void): void => void setTimeout(act, Number(oneWayMs))

const carry = (source: Socket, target: Socket): void => {
  source.on('data', (bytes) => later(() => target.write(bytes)))
  source.on('error', () => source.destroy()).on('close', () => later(() => target.end()))
}

for (const route of routes) {
  const [from, to] = route.split(':')
  createServer({ noDelay: true }, (caller) => {
    const callee = connect({ host, port: Number(to), noDelay: true })
    carry(caller, callee)
    carry(callee, caller)
  }).listen(Number(from), host)
}
process.on('disconnect', () => process.exit())
