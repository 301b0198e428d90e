import { present } from '../../../../streams/base/rx/present.js'
import { counter, ids } from '../../../products/store/cluster.js'
import { broken, mended, onlyForThree, running } from '../../../products/store/versions/deployment.js'
import type { Scenario } from './scenario.js'

/** Broken code, then code that fails only for a late command, and then mended code of the same version. */
export const activation: Scenario = {
  name: 'activation',
  checks: ['way back'],
  run: (seed) => {
    const { deploy, store, run, each } = running({}, seed)
    const faults: string[] = []
    const expectVersions = (...allowed: ReadonlyArray<number | null>): void => {
      const reasons = each(({ stopped$ }) => present(stopped$))
      for (const reason of reasons) if (reason !== null) faults.push(`A server has stopped: ${reason._tag}.`)
      for (const version of each((one) => one.getVersion()))
        if (!allowed.includes(version)) faults.push(`Version ${String(version)} is active.`)
    }
    deploy(broken)
    deploy(mended, ids.toSpliced(seed % 3, 1))
    expectVersions(1)
    deploy({})
    deploy({ ...onlyForThree, activation: 'manual' })
    expectVersions(1)
    store('n1')
      .activate()
      .catch(() => undefined)
    run(20 * (seed % 12))
    store('n2').dispatch(counter.added(1))
    run(1_000)
    expectVersions(1, 2)
    deploy(mended)
    expectVersions(2)
    return faults.slice(0, 1).map((why) => ({ check: 'way back', why }))
  },
}
