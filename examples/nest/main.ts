/*
 * A poll for which three processes accept votes. One of them at a time announces the result. Install rxraft, and:
 *
 *   npm install rxjs io-ts @nestjs/common @nestjs/core @nestjs/platform-express reflect-metadata
 *   export PEERS=n1=127.0.0.1:7501,n2=127.0.0.1:7502,n3=127.0.0.1:7503
 *   ID=n1 PORT=3001 node main.js   # compiled, and n2 with 3002, and n3 with 3003
 *   curl --request POST localhost:3001/poll/tea
 *   curl --no-buffer localhost:3003/poll/live
 */
import 'reflect-metadata'
import { Module } from '@nestjs/common'
import { NestFactory } from '@nestjs/core'
import { PollController } from './poll.controller.js'
import { PollService, type PollStore, pollStore } from './poll.service.js'

@Module({ controllers: [PollController], providers: [pollStore, PollService] })
class PollModule {}

// Without this option, a shutdown waits for each reader of /poll/live.
const app = await NestFactory.create(PollModule, { forceCloseConnections: true })
const store = app.get<PollStore>(pollStore.provide)
app.use(store.handle) // /livez and /readyz
store.stopped$.subscribe(({ _tag }) => _tag === 'Closed' || process.exit(1)) // it has failed, and has logged why
app.enableShutdownHooks() // SIGTERM closes the store
await app.listen(process.env['PORT'] ?? 3000)
console.log(`The poll is at ${await app.getUrl()}/poll`)
