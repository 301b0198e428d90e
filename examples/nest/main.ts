import 'reflect-metadata'
import { Module } from '@nestjs/common'
import { NestFactory } from '@nestjs/core'
import { PollController } from './poll.controller.js'
import { PollService, type PollStore, pollStore } from './poll.service.js'

@Module({ controllers: [PollController], providers: [pollStore, PollService] })
class PollModule {}

const app = await NestFactory.create(PollModule)
app.use(app.get<PollStore>(pollStore.provide).handle) // /livez, /readyz and /metrics
app.enableShutdownHooks() // SIGTERM closes the store
await app.listen(process.env['PORT'] ?? 3000)
console.log(`The poll is at ${await app.getUrl()}/poll`)
