import { field, flag, message, optional, repeated, text, uint64 } from '../protobuf.js'
import { header } from './kv.js'

export const member = message({
  id: field(1, uint64, 'ID'),
  name: field(2, text),
  peerUrls: repeated(3, text, 'peerURLs'),
  clientUrls: repeated(4, text, 'clientURLs'),
  isLearner: field(5, flag, 'isLearner'),
})

export const memberAddRequest = message({ peerUrls: repeated(1, text, 'peerURLs'), isLearner: field(2, flag, 'isLearner') })
export const memberAddResponse = message({ header: optional(1, header), member: optional(2, member), members: repeated(3, member) })

export const memberRequest = message({ id: field(1, uint64, 'ID') })
export const memberUpdateRequest = message({ id: field(1, uint64, 'ID'), peerUrls: repeated(2, text, 'peerURLs') })
export const memberListRequest = message({ linearizable: field(1, flag) })
export const membersResponse = message({ header: optional(1, header), members: repeated(2, member) })
