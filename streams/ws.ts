/**
 * rxraft/ws: a replicated store for pages, and a network for servers, over WebSockets. It needs the package `ws` beside
 * this one.
 *
 * @module rxraft/ws
 */
export type { Authenticated, PartOf, ServeStoreOptions, ServeStoreTuning, User, UserOf } from './products/store/serve/options.js'
export { serveStore, type StoreListening } from './products/store/serve/serveStore.js'
export { type LookupValue, where } from '../src/products/store/query/where.js'
export type { WebSocketNetworkOptions, WebSocketUrls } from './network/ws/options.js'
export { webSocketNetwork } from './network/ws/webSocketNetwork.js'
