/**
 * The replicated log: a pure Raft core, a write-ahead log and a driver with group commit.
 *
 * {@link raft} creates a replica over a given transport, disk and clock. {@link walLogStore} is its default log store.
 *
 * @packageDocumentation
 */
export type { RaftCodec, RaftOptions } from "./driver/options.ts";
export { raft } from "./driver/raft.ts";
export { raftHost, type RaftHost, type RaftHostOptions } from "./groups/host.ts";
export { inMemoryMachine, type InMemoryState } from "./in-memory-machine.ts";
export type { SessionLimits } from "./sessions/core/limits.ts";
export type { Session, SessionCallOptions } from "./sessions/session.ts";
export type { SessionedConsensus } from "./sessions/sessioned-raft.ts";
export { type InspectOptions, inspectWal, verifyWal, type WalReport, type WalVerification } from "./wal/inspect.ts";
export type { WalOptions } from "./wal/options.ts";
export { planWalRepair, type RepairOptions, repairWal, type WalRepair } from "./wal/repair.ts";
export { formatWalReport } from "./wal/report.ts";
export { sharedWal, type SharedWal, type SharedWalOptions } from "./wal/shared-wal.ts";
export type { WalLogStore } from "./wal/store.ts";
export { walLogStore } from "./wal/wal-log-store.ts";
