/**
 * rxraft/ws: a replicated store for pages, and a network for servers, over WebSockets. It needs the package `ws` beside
 * this one.
 *
 * @module rxraft/ws
 */
export type { Authenticated, PartOf, ServeStoreOptions, ServeStoreTuning, User, UserOf } from './api/ws/options.js'
export { serveStore, type StoreListening } from './api/ws/serveStore.js'
export { type LookupValue, where } from './api/ws/views/where.js'
export type { WebSocketNetworkOptions, WebSocketUrls } from './api/ws/network/options.js'
export { webSocketNetwork } from './api/ws/network/webSocketNetwork.js'
