import type { Dashboard } from '../../streams/products/kv/dashboard/state.js'

/** The page of a group is at `groups/2/` of each machine; that of the machine is above it. */
const ofGroup = /groups\/(\d+)\/$/.exec(location.pathname)

/** The group that this page is about; null if it is about the whole store. */
export const groupOfPage = ofGroup === null ? null : Number(ofGroup[1])

export const pageOfStore = ofGroup === null ? './' : '../../'

export const pageOfGroup = (group: number): string => `${pageOfStore}groups/${group}/`

/** The page at another server that shows what this one shows. */
export const pageAt = (url: string): string => `${url}/${ofGroup?.[0] ?? ''}`

/**
 * This page at another server that has answered in the last state. Null if there is none, or if the reader has come
 * through a proxy, behind which the servers' own addresses may lead nowhere.
 */
export const otherPageIn = ({ server, members, machines, shards }: Dashboard): string | null => {
  const all = shards !== null && ofGroup === null ? machines : members.map((one) => ({ ...one, answers: one.figures !== null }))
  const own = [...members, ...machines].find(({ id }) => id === server)?.url
  const isDirect = own === location.origin || own === location.origin.replace('//localhost:', '//127.0.0.1:')
  const other = all.find(({ id, url, answers }) => id !== server && url !== null && answers)?.url ?? null
  return isDirect && other !== null ? pageAt(other) : null
}
