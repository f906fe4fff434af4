/**
 * In-memory host interfaces: a manually advanced clock, seeded randomness, disks that crash, and a network that can be
 * partitioned. For tests, examples and simulations. Performs no real I/O.
 *
 * @packageDocumentation
 */
export { type MemoryTransportLimits } from "./connection.ts";
export { jsonObjectCodec } from "./json-codec.ts";
export { type MemoryCatalog, memoryCatalog } from "./memory-catalog.ts";
export { memoryFaceContext, type MemoryFaceContextOptions } from "./memory-face-context.ts";
export {
  type DiskOperation,
  type MemoryDisk,
  memoryDisk,
  type MemoryDiskOptions,
  memoryDisks,
  type MemoryDiskStatistics,
} from "./memory-disk.ts";
export {
  type MemoryNetwork,
  memoryNetwork,
  type MemoryNetworkOptions,
  type MemoryNetworkStatistics,
  type MemoryTransportOptions,
} from "./memory-network.ts";
export { type MemorySpace, memorySpace } from "./memory-space.ts";
export { memoryAddress } from "./network-fabric.ts";
export { type FramePassport, type FrameShaper, type FrameVerdict } from "./pipe.ts";
export { type CrashOutcome, sectorBytes } from "./sector-file.ts";
export { type SeededRandom, seededRandom } from "./seeded-random.ts";
export {
  ConditionNotMetError,
  type VirtualClock,
  virtualClock,
  type VirtualHost,
  type VirtualWait,
} from "./virtual-clock.ts";
