import { oneOf, some, whole } from '../random.js'
import { type Fault, grown, type Target, type TargetMachine } from './fault.js'

/** One of the running servers. The leader is chosen as often as all others together. */
export const oneRunning = <Machine extends TargetMachine>(cluster: Target<Machine>, random: () => number): Machine | null => {
  const running = cluster.servers.filter(({ isUp }) => isUp)
  if (running.length === 0) return null
  const leader = cluster.leader()
  return leader !== null && random() < 0.5 ? leader : oneOf(random, running)
}

const downMs = { min: 20, max: 4_000 }

/** kill -9. The disk completes the writes that it has received. */
const crash: Fault<Target>['begin'] = (cluster, random) => {
  const server = oneRunning(cluster, random)
  if (server === null) return null
  server.crash('kept', whole(random, downMs))
  return { what: `${server.id} is killed`, hadEffect: () => true, end: () => undefined }
}

/** A crash after a step and before its effects: the state has changed, but nothing was written or sent. */
const crashInStep: Fault<Target>['begin'] = (cluster, random) => {
  const server = oneRunning(cluster, random)
  if (server === null) return null
  const startNumber = server.starts
  server.crashAfterSteps = whole(random, { min: 1, max: 30 })
  server.downMs = whole(random, downMs)
  let hadEffect = false
  return {
    what: `${server.id} is killed in the middle of a step`,
    hadEffect: () => (hadEffect ||= server.starts !== startNumber || !server.isUp),
    end: () => {
      server.crashAfterSteps = 0
    },
  }
}

/** All servers crash at once. Each disk may lose writes that it has not acknowledged. */
const blackout: Fault<Target>['begin'] = (cluster, random) => {
  const running = cluster.servers.filter(({ isUp }) => isUp)
  if (running.length === 0) return null
  for (const server of running) server.crash(oneOf(random, ['lost', 'torn', 'kept']), whole(random, downMs))
  return { what: 'the lights go out', hadEffect: () => true, end: () => undefined }
}

/** More than half of the servers crash at once. Nothing can be committed until one of them is back. */
const crashMajority: Fault<Target>['begin'] = (cluster, random) => {
  const running = cluster.servers.filter(({ isUp }) => isUp)
  if (running.length === 0) return null
  const killed = some(random, running, (cluster.servers.length >> 1) + 1)
  for (const server of killed) server.crash(oneOf(random, ['lost', 'torn', 'kept']), whole(random, downMs))
  return { what: `${killed.map(({ id }) => id).join(' ')} are killed`, hadEffect: () => true, end: () => undefined }
}

const restart: Fault<Target>['begin'] = (cluster, random) => {
  const server = oneRunning(cluster, random)
  if (server === null) return null
  const startNumber = server.starts
  server.close(whole(random, { min: 1, max: 500 }))
  let hadEffect = false
  return {
    what: `${server.id} is stopped in good order and started again`,
    hadEffect: () => (hadEffect ||= server.starts !== startNumber || !server.isUp || server.isClosing === true),
    end: () => undefined,
  }
}

/** SIGSTOP, or a long stall of the event loop: nothing runs, and all events wait. */
const stop =
  (kind: string): Fault<Target>['begin'] =>
  (cluster, random) => {
    const server = oneRunning(cluster, random)
    if (server === null || server.gate.isStopped) return null
    const forMs = kind === 'stall' ? whole(random, { min: 20, max: 400 }) : whole(random, { min: 400, max: 5_000 })
    server.stop(forMs)
    return {
      what: `${server.id} stands still for ${forMs} ms`,
      hadEffect: grown(() => server.gate.postponed + server.heldMessages()),
      end: () => server.goOn(),
    }
  }

/** The machine is suspended: nothing runs, and its monotonic clock stops. The wall clock goes on. */
const suspend: Fault<Target>['begin'] = (cluster, random) => {
  const server = oneRunning(cluster, random)
  if (server === null || server.gate.isStopped) return null
  const forMs = whole(random, { min: 400, max: 5_000 })
  server.suspend(forMs)
  return {
    what: `${server.id} is suspended for ${forMs} ms`,
    hadEffect: grown(() => server.gate.postponed + server.heldMessages()),
    end: () => server.goOn(),
  }
}

/** The state machine is slow. */
const slowApplier: Fault['begin'] = (cluster, random) => {
  const server = oneRunning(cluster, random)
  const release = server === null ? null : cluster.claim(`slowApplier ${server.id}`)
  if (server === null || release === null) return null
  server.applier.answerMs = { min: 1, max: whole(random, { min: 5, max: 1_000 }) }
  return {
    what: `the state machine of ${server.id} takes up to ${server.applier.answerMs.max} ms`,
    hadEffect: grown(() => server.applier.slowAnswers),
    end: () => {
      server.applier.answerMs = null
      release()
    },
  }
}

/** A command is applied, but its client gets no answer and tries again. */
const lostAnswer: Fault['begin'] = (cluster, random) => {
  const release = cluster.claim('lostAnswer')
  if (release === null) return null
  const { clients } = cluster
  clients.loss = oneOf(random, [0.1, 0.5, 0.9])
  const [answersBefore, enough] = [clients.answers, 1 / clients.loss]
  return {
    what: `clients miss ${clients.loss * 100} % of their answers`,
    // Without answers to clients in this time, none could be lost.
    hadChance: () => clients.answers - answersBefore >= enough,
    hadEffect: grown(() => clients.lostAnswers),
    end: () => {
      clients.loss = 0
      release()
    },
  }
}

const instant = { min: 1, max: 10 }

export const processFaults = {
  crash: { weight: 4, forMs: instant, begin: crash },
  crashInStep: { weight: 4, forMs: { min: 200, max: 1_000 }, begin: crashInStep },
  blackout: { weight: 1, forMs: instant, begin: blackout },
  crashMajority: { weight: 1, forMs: instant, begin: crashMajority },
  restart: { weight: 2, forMs: { min: 10, max: 100 }, begin: restart },
  pause: { weight: 3, forMs: { min: 5_000, max: 5_000 }, begin: stop('pause') },
  suspend: { weight: 2, forMs: { min: 5_000, max: 5_000 }, begin: suspend },
  stall: { weight: 3, forMs: { min: 400, max: 400 }, begin: stop('stall') },
  slowApplier: { weight: 2, forMs: { min: 500, max: 8_000 }, begin: slowApplier },
  lostAnswer: { weight: 2, forMs: { min: 1_000, max: 8_000 }, begin: lostAnswer },
} satisfies Readonly<Record<string, Fault>>
