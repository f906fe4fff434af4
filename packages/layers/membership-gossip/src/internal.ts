/** For Revoada's own packages. Any release may change it. */
export { GossipCore, type GossipCoreOptions } from "./core/core.ts";
export type { Effect } from "./core/effects.ts";
export { decodeFrame, encodeFrame, type Frame } from "./core/frames.ts";
export type { SignedItem } from "./core/items.ts";
export { fanOut, limits, openRequestsMax, requestTimeoutMs } from "./core/limits.ts";
export { newsRounds } from "./core/news.ts";
export { CachingReader, type Reader, type ReadItem } from "./core/reader.ts";
export { Refusal } from "./core/refusal.ts";
export type { Now } from "./core/store.ts";
export { gossipProtocol } from "./gossip-membership.ts";
export type { SeedHint } from "./options.ts";
