/** The page of a group is at `groups/2/` of each machine; that of the machine is above it. */
const ofGroup = /groups\/\d+\/$/.exec(location.pathname)?.[0] ?? null

/** The page at another server that shows what this one shows. */
export const pageAt = (url: string): string => `${url}/${ofGroup ?? ''}`

export const pageOfGroup = (group: number): string => `${ofGroup === null ? '' : '../../'}groups/${group}/`
