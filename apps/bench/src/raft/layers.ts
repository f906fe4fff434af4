/** What the processes of the Raft benchmarks run on. */
import type { RaftCodec } from "@revoada/consensus-raft";
import type { Clock, Configuration, Disk, Generation, NodeId, Random, ReplicaId, Transport } from "@revoada/fabric";
import { nodeDisk, systemClock, systemRandom } from "@revoada/fabric/node";
import { tlsTransport } from "@revoada/transport-tls";

/** The options that `raft` and `raftHost` share. */
export interface Layers {
  readonly id: NodeId;
  readonly transport: Transport;
  readonly clock: Clock;
  readonly random: Random;
  readonly disk: Disk;
}

export const codec: RaftCodec<Uint8Array, Uint8Array> = {
  encodeCommand: (command) => command,
  decodeCommand: (bytes) => bytes,
  encodeResult: (result) => result,
  decodeResult: (bytes) => bytes,
};

/** Starts a transport that admits everybody. */
export async function openLayers(
  path: string,
  seed: Uint8Array,
  listen: readonly string[] = ["127.0.0.1:0"],
): Promise<Layers> {
  const [clock, random] = [systemClock(), systemRandom()];
  const transport = tlsTransport({ privateKey: seed, listen, admission: () => true, clock, random });
  await transport.start();
  return { id: transport.localId, transport, clock, random, disk: nodeDisk(path) };
}

/** The first configuration of a founder. */
export function bootstrap(self: ReplicaId): Configuration {
  return { voters: [self], learners: [], generation: 0 as Generation };
}
