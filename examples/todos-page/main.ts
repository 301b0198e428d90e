import { startServers } from './servers.js'

// Open one address as Ann, and another as Ben.
for (const { origin } of await startServers([8081, 8082, 8083])) console.log(origin)
