import { execFileSync } from 'node:child_process'
import { connect } from '@nats-io/transport-node'
import { storageOver } from 'rxraft'
import { networkConformance, storageConformance } from 'rxraft/testing'
import { natsNetwork } from '../../../examples/own-sinks/natsNetwork.js'
import { postgresMap } from '../../../examples/own-sinks/postgresStorage.js'
import type { Nats, Postgres } from './services.js'

/** Fails at `COMMIT`, and no earlier. So a map that does not await its commit misses the error. */
const failAtCommit = `
  CREATE FUNCTION fail() RETURNS trigger AS 'BEGIN IF nextval(''failures'') = 1 THEN RAISE ''no room''; END IF; RETURN NULL; END' LANGUAGE plpgsql;
  CREATE SEQUENCE failures;
  CREATE CONSTRAINT TRIGGER fails AFTER UPDATE ON raft_run DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION fail()`

/** Runs both conformance suites on the sinks of the example. Returns the number of tests. */
export const runSuites = async (nats: Nats, postgres: Postgres, secret: string): Promise<number> => {
  const tests = new Map<string, () => Promise<void>>()
  const it = (sentence: string, test: () => Promise<void>): unknown => tests.set(sentence, test)
  const limitMs = 60_000

  networkConformance(it, {
    make: async () => {
      const connection = await connect({ servers: nats.address })
      return { join: (id) => natsNetwork(connection, id, secret), end: () => connection.close() }
    },
    ...{ keepsOrder: true, deliversAll: true, deliversOnce: true, tellsUnreachable: false, tellsIncarnations: true, provesSenders: true },
    limitMs,
  })

  const make = async () => {
    const url = await postgres.renew('trial')
    return {
      storage: storageOver({ name: 'trial', open: () => postgresMap(url), cluster: ['n1', 'n2', 'n3'] }),
      losePower: () => postgres.crash().then(() => postgres.start()),
      failNextWrite: () => void execFileSync(postgres.psql, [url, '-qc', failAtCommit]),
      damage: () =>
        postgres.query(
          "UPDATE raft_rows SET value = set_byte(value, 20, get_byte(value, 20) # 1) WHERE key = 'entry0000000000000001'",
          'trial',
        ),
    }
  }
  storageConformance(it, { make, losingPower: make, failing: make, damaged: make, hasIncarnation: true, survivesPowerLoss: true, limitMs })

  for (const [sentence, test] of tests)
    await test().catch((cause: unknown) => {
      throw new Error(sentence, { cause })
    })
  return tests.size
}
