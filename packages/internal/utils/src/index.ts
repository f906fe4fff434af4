/** Helpers that need no Node module. */
export * from "@revoada/fabric/internal/util";
export * from "@revoada/fabric/util";
export { readCounter, readUint32, uint32Bytes, writeCounter, writeUint32 } from "./big-endian.ts";
export { deferOrRun, disposeAll, useOrDispose } from "./disposal.ts";
export {
  clusterAllows,
  type ClusterFeature,
  clusterFeatures,
  clusterVersionOf,
  committedVersionOf,
  memberAllows,
  oldestPeerVersion,
  ownVersion,
  releaseOfBuild,
  versionKeys,
  versionOfMember,
  versionOfRelease,
} from "./cluster-version.ts";
export { readDuration, writeDuration } from "./go-duration.ts";
export { formatIpv4, ipv4Number, isPublicIpv4 } from "./ipv4.ts";
export { KeyedMutex } from "./keyed-mutex.ts";
export { Mutex } from "./mutex.ts";
export { pacedChunks } from "./paced-chunks.ts";
export { encodePaths, pathsKey, type ProbeOutcome } from "./paths/path-facts.ts";
export { encodePublicAddress, isVisitable, publicAddressKey, publicAddressOf } from "./paths/public-address.ts";
export { visitorPorts } from "./paths/visitor-ports.ts";
export { type CutPair, cutPairs, type VoterPath, voterPaths } from "./paths/voter-paths.ts";
export { poll } from "./poll.ts";
export { parseQuantity } from "./quantity.ts";
export { quietLogger } from "./quiet-logger.ts";
export { refuseUnknown, refuseUnknownToLayer, requireBooleans, requireOneOf } from "./refuse-unknown.ts";
export { RepeatedLines } from "./repeated-lines.ts";
export { isResolverWord } from "./resolver-word.ts";
export { SerialMap } from "./serial-map.ts";
export { shellWord } from "./shell-word.ts";
export { hint, suggest } from "./suggest.ts";
export { clockErrorKey, ClusterClock, fromMachineTime, machineClock } from "./time/cluster-clock.ts";
export { isClockSet, isFromFuture, unlessFromFuture } from "./time/stored-times.ts";
export { zonedTime, zoneOffsetMs } from "./time/zoned-time.ts";
export { toPlain } from "./to-plain.ts";
export { dayMs, formatAge, formatBytes, formatRoundedSpan, formatSpan } from "./units.ts";
export { handleWithUrgent, urgentMessenger } from "./urgent.ts";
