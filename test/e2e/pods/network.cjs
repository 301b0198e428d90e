// Preloaded into a process, this gives it the network of a pod: an address of its own, and the names in a table.
const dns = require('node:dns')
const { readFileSync } = require('node:fs')
const { isIP, Server, Socket } = require('node:net')
const process = require('node:process')

const { POD_IP, POD_NAMES } = process.env

dns.lookup = (name, options, done = options) => {
  const address = isIP(name) === 0 ? JSON.parse(readFileSync(POD_NAMES, 'utf8'))[name] : name
  if (address === undefined) process.nextTick(done, Object.assign(new Error(`getaddrinfo ENOTFOUND ${name}`), { code: 'ENOTFOUND' }))
  else if (options.all === true) process.nextTick(done, null, [{ address, family: 4 }])
  else process.nextTick(done, null, address, 4)
}

const { listen } = Server.prototype
Server.prototype.listen = function (...args) {
  if (args[0].path !== undefined) return listen.apply(this, args)
  const { port, host = '0.0.0.0' } =
    typeof args[0] === 'object' ? args[0] : { port: args[0], host: args.find((arg) => typeof arg === 'string') }
  return listen.call(this, { port, host: host === '0.0.0.0' ? POD_IP : host }, ...args.filter((arg) => typeof arg === 'function'))
}

const { connect } = Socket.prototype
Socket.prototype.connect = function (...args) {
  const [options] = args.flat()
  if (typeof options === 'object') options.localAddress = POD_IP
  return connect.apply(this, args)
}
