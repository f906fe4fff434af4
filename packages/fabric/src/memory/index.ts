/**
 * In-memory host interfaces: a manually advanced clock, seeded randomness, disks that crash, and a network that can be
 * partitioned. For tests, examples and simulations. Performs no real I/O.
 *
 * @packageDocumentation
 */
export { jsonObjectCodec } from "./json-codec.ts";
export { memoryCatalog, type MemoryCatalog } from "./memory-catalog.ts";
export { memoryDisk, type MemoryDisk, type MemoryDiskOptions } from "./memory-disk.ts";
export { memoryFaceContext, type MemoryFaceContextOptions } from "./memory-face-context.ts";
export { memoryNetwork, type MemoryNetwork, type MemoryNetworkOptions } from "./memory-network.ts";
export { memorySpace, type MemorySpace } from "./memory-space.ts";
export { memoryAddress } from "./network-fabric.ts";
export { seededRandom, type SeededRandom } from "./seeded-random.ts";
export { virtualClock, type VirtualClock } from "./virtual-clock.ts";
