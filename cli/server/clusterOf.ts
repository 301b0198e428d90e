import { lastValueFrom } from 'rxjs'
import { readClusterRecord } from '../../streams/storage/disk/clusterFile.js'
import type { Identity } from '../../streams/storage/disk/identity.js'

/** The cluster of a data directory. With an autopilot, the founding says which one this is. Its name alone does not. */
export const clusterOf = async (directory: string, { clusterId }: Identity): Promise<string> =>
  (await lastValueFrom(readClusterRecord(directory)))?.founding?.clusterId ?? clusterId
