import { setTimeout as pause } from 'node:timers/promises'
import { filter, firstValueFrom, skip, Subject, timeout } from 'rxjs'
import { WebSocket } from 'ws'
import { queryKey } from '../../src/products/store/query/results.js'
import { median } from '../measure.js'
import { table, tell } from '../report.js'
import { rooms } from './chat.js'
import type { PostTimes, Serving } from './chatReplica.js'
import { conditionOf, leaderFirst, type Replica, withChatReplicas } from './chatReplicas.js'
import { ask } from './front.js'
import { helloOf } from './hello.js'
import { electionsBetween } from '../elections.js'

/*
 * The processor time that one write costs a leader whose pages all follow the same thing. The pages are bare sockets,
 * because thousands of whole pages would take the replicas' cores.
 */

type Figures = Record<string, number>

/** A verdict of `allow` lasts a second. So after a longer pause, a write runs `allow` for each user. */
const scenes = [
  { title: '1,000 pages', pages: 1_000, writes: 14, pauseMs: 0 },
  { title: '1,000 pages, under one write a second', pages: 1_000, writes: 7, pauseMs: 1_100 },
  { title: '5,000 pages', pages: 5_000, writes: 14, pauseMs: 0 },
]
type Scene = (typeof scenes)[number]

const servings: ReadonlyArray<Serving> = ['floor', 'queries', 'state']
const [earlierMessages, warmingWrites, joinAtOnce] = [60, 2, 50]
const withinMs = 120_000

interface Cost {
  readonly inAllUs: number
  readonly beforeAnswerUs: number
}

interface Measured extends Cost {
  readonly scene: Scene
  readonly serving: Serving
  readonly elections: number
}

export const crowdSpeed = async ({ rounds }: { readonly rounds: number }): Promise<Record<string, Figures>> => {
  const runs: Measured[] = []
  for (let round = 1; round <= rounds; round++)
    for (const serving of servings) {
      tell(`crowds, round ${round} of ${rounds}: ${serving}`)
      await withChatReplicas(serving, async (replicas) => void runs.push(...(await playScenes(serving, (await leaderFirst(replicas))[0]!))))
    }
  const all: Record<string, Figures> = {}
  for (const scene of scenes) {
    const title = `one write for ${scene.title}`
    all[title] = figuresOf(runs.filter((run) => run.scene === scene))
    table(`store: ${title}`, all[title], '')
  }
  return all
}

const figuresOf = (runs: ReadonlyArray<Measured>): Figures => {
  const usOf = (serving: Serving, cost: keyof Cost): number => median(runs.filter((run) => run.serving === serving).map((run) => run[cost]))
  const floorUs = usOf('floor', 'inAllUs')
  const besideFloor = (name: string, us: number): Figures => ({
    [`${name}, CPU µs`]: us,
    [`${name}, floors`]: Number((us / floorUs).toFixed(2)),
  })
  return {
    'floor, CPU µs': floorUs,
    ...besideFloor('one query', usOf('queries', 'inAllUs')),
    ...besideFloor('no view', usOf('state', 'inAllUs')),
    ...besideFloor('its answer', usOf('state', 'beforeAnswerUs')),
    elections: runs.reduce((sum, { serving, elections }) => (serving === 'floor' ? sum : sum + elections), 0),
  }
}

const playScenes = async (serving: Serving, leader: Replica): Promise<ReadonlyArray<Measured>> => {
  const crowd = new Crowd(serving, leader)
  const runs: Measured[] = []
  try {
    for (let n = 0; n < earlierMessages; n++) await crowd.post()
    for (const scene of scenes) {
      const { term } = await conditionOf(leader)
      await crowd.growTo(scene.pages)
      const costs: Cost[] = []
      while (costs.length < scene.writes) {
        await pause(scene.pauseMs)
        costs.push(await crowd.post())
      }
      const usOf = (cost: keyof Cost): number => median(costs.slice(warmingWrites).map((one) => one[cost]))
      const elections = electionsBetween(term, (await conditionOf(leader)).term)
      runs.push({ scene, serving, inAllUs: usOf('inAllUs'), beforeAnswerUs: usOf('beforeAnswerUs'), elections })
    }
    return runs
  } finally {
    crowd.leave()
  }
}

/** The pages in the lobby of one replica. Each has a user of its own. */
class Crowd {
  private readonly sockets: WebSocket[] = []
  private readonly heard$ = new Subject<string>()
  private posts = 0

  constructor(
    private readonly serving: Serving,
    private readonly replica: Replica,
  ) {}

  async growTo(pages: number): Promise<void> {
    const joinOneByOne = async (): Promise<void> => {
      while (this.sockets.length < pages) await this.join()
    }
    await Promise.all(Array.from({ length: joinAtOnce }, joinOneByOne))
  }

  /** Resolves when all pages have the message. */
  async post(): Promise<Cost> {
    const { port } = this.replica
    const at = rooms * ++this.posts
    const arrivals$ = this.heard$.pipe(filter((text) => text.includes(`"at":${at},`)))
    const last$ = arrivals$.pipe(skip(this.sockets.length - 1), timeout(withinMs))
    const [, { begunUs, answeredUs }] = await Promise.all([
      this.sockets.length > 0 && firstValueFrom(last$),
      ask<PostTimes>(port, 'post', at),
    ])
    return { inAllUs: (await ask<number>(port, 'cpuUs')) - begunUs, beforeAnswerUs: answeredUs - begunUs }
  }

  leave(): void {
    for (const socket of this.sockets) socket.terminate()
  }

  /** Resolves when the page has its first state. */
  private join(): Promise<void> {
    const socket = new WebSocket(`ws://127.0.0.1:${this.replica.pagesPort}`)
    const token = `user-${this.sockets.push(socket)}`
    const asks = this.serving === 'queries'
    const say = (message: object): void => socket.send(JSON.stringify(message))
    const hello = { ...helloOf(token, 'chat'), asks }
    return new Promise((resolve, reject) => {
      socket.on('error', reject)
      socket.on('close', (code) => reject(new Error(`the replica has closed a page with the code ${code}`)))
      socket.on('open', () => (this.serving === 'floor' ? resolve() : say(hello)))
      socket.on('message', (data: Buffer) => {
        const text = data.toString()
        if (asks && text.startsWith('{"_tag":"Welcome"')) {
          say({ _tag: 'Ask', query: queryKey('lobby', undefined), wants: 'Result' })
          say({ _tag: 'Ready' })
        }
        if (text.startsWith('{"_tag":"Snapshot"')) resolve()
        this.heard$.next(text)
      })
    })
  }
}
