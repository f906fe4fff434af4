/**
 * The replicated log: a pure Raft core, a write-ahead log and a driver with group commit.
 *
 * {@link raft} creates a replica over a given transport, disk and clock. {@link walLogStore} is its default log store.
 *
 * @packageDocumentation
 */
export { decodeConfiguration, encodeConfiguration } from "./core/configuration-codec.ts";
export type { CoreLimits } from "./core/types.ts";
export { forwardProtocol } from "./driver/forwarding.ts";
export { identityProtocol } from "./driver/identity-guard.ts";
export type { RaftCodec, RaftLimits, RaftOptions } from "./driver/options.ts";
export { heartbeatProtocol, raftProtocol } from "./driver/outbox.ts";
export { raft } from "./driver/raft.ts";
export { runsProtocol } from "./driver/run-guard.ts";
export { snapshotProtocol } from "./driver/snapshot-frames.ts";
export {
  RaftBackpressureError,
  RaftBadCommandError,
  RaftBadFrameError,
  RaftBadSnapshotError,
  RaftChangeInProgressError,
  RaftDuplicateGroupError,
  RaftLogCorruptError,
  RaftLogForkedError,
  RaftMachineBehindError,
  RaftMachineFailedError,
  RaftNewerCommandError,
  RaftNoQuorumError,
  RaftNotLeaderError,
  RaftOtherGroupError,
  RaftOtherStoreError,
  RaftOutcomeUnknownError,
  RaftResultNotKeptError,
  RaftSessionExpiredError,
  RaftSessionSequenceError,
  RaftSnapshotDamagedError,
  RaftStoppedError,
  RaftTooLargeError,
  RaftTransferFailedError,
  RaftUnknownGroupError,
  RaftVotersUnreachableError,
} from "./errors.ts";
export { groupsProtocol } from "./groups/host-frame.ts";
export { type GroupOptions, raftHost, type RaftHost, type RaftHostOptions } from "./groups/host.ts";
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
