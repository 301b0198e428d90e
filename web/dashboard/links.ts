/** The page of a group is at `groups/2/` of each machine; that of the machine is above it. */
const ofGroup = /groups\/(\d+)\/$/.exec(location.pathname)

/** The group that this page is about; null if it is about the whole store. */
export const groupOfPage = ofGroup === null ? null : Number(ofGroup[1])

export const pageOfStore = ofGroup === null ? './' : '../../'

export const pageOfGroup = (group: number): string => `${pageOfStore}groups/${group}/`

/** The page at another server that shows what this one shows. */
export const pageAt = (url: string): string => `${url}/${ofGroup?.[0] ?? ''}`
