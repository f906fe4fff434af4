/**
 * Helpers that several layers share. They need no Node module.
 *
 * @packageDocumentation
 */
export { isDiskFull } from "./disk-errors.ts";
export { onAbort, reusableAbortController, unlessAborted, whenAborted } from "./abort.ts";
export { alignedDelayMs, sleepAligned } from "./aligned-timers.ts";
export { auditAgentCall, auditedName, auditFields, auditVerb, fieldOf, joinWords } from "./audit-fields.ts";
export { readCounter, readUint32, uint32Bytes, writeCounter, writeUint32 } from "./big-endian.ts";
export { allocateBytes, concatBytes, copyBytes, decodeUtf8, encodeUtf8, viewBytes, writeAscii } from "./bytes.ts";
export { FieldReader } from "./check.ts";
export { type ByteSource, collectChunks } from "./chunks.ts";
export { compareBytes, equalBytes, keyAfter } from "./compare-bytes.ts";
export { readDuration, writeDuration } from "./go-duration.ts";
export { Heap } from "./heap.ts";
export { fromHex, toHex, writeHex } from "./hex.ts";
export { HintFeed } from "./hint-feed.ts";
export { formatAddress, hostOf, type HostPort, isLoopback, parseAddress, splitAddress } from "./host-port.ts";
export { formatIpv4, ipv4Number, isPublicIpv4 } from "./ipv4.ts";
export { stringifyJson } from "./json.ts";
export { KeyedMutex } from "./keyed-mutex.ts";
export { mapAsync } from "./map-async.ts";
export { Notifier } from "./notifier.ts";
export { pacedChunks } from "./paced-chunks.ts";
export { parseQuantity } from "./quantity.ts";
export { type IndexedRange, RangeIndex } from "./range-index.ts";
export { isThenable, refuseAsync, refusePromise } from "./refuse-promise.ts";
export { refuseUnknown, refuseUnknownToLayer, requireBooleans, requireOneOf } from "./refuse-unknown.ts";
export { ReleaseStack } from "./release-stack.ts";
export { RepeatedLines, type RepeatedLinesOptions } from "./repeated-lines.ts";
export { ReplicaPool, type ReplicaPoolOptions, type ReplicaReply, type ReplicaRequest } from "./replica-pool.ts";
export { isResolverWord } from "./resolver-word.ts";
export { keepWatching, retry, retryDelayMs, type TaskContext } from "./retry.ts";
export { SerialMap } from "./serial-map.ts";
export { Settlement } from "./settlement.ts";
export { shellWord } from "./shell-word.ts";
export { hint, suggest } from "./suggest.ts";
export { setBounded } from "./set-bounded.ts";
export { toPlain } from "./to-plain.ts";
export { dayMs, fromUtcParts, toUtcParts } from "./utc.ts";
export { isRecord, messageOf } from "./values.ts";
export { sleep, sleepOrThrow, waitAtMost, type WaitContext } from "./wait.ts";
