/** Lists a cluster's nodes over the peer port, with the key in a file or else a new one. Arguments: node id, address, key file. */
import { randomBytes } from "node:crypto";
import { loadIdentity } from "@revoada/attest-blake3/internal";
import type { NodeId } from "@revoada/fabric";
import { systemClock, systemRandom } from "@revoada/fabric/node";
import { remoteFace } from "@revoada/face-pure-raft";
import { tlsTransport } from "@revoada/transport-tls";

const [peer, address, keyFile] = process.argv.slice(2) as [NodeId, string, string?];
const privateKey = keyFile === undefined ? new Uint8Array(randomBytes(32)) : (await loadIdentity(keyFile)).seed;
const transport = tlsTransport({
  privateKey,
  listen: [],
  admission: () => true,
  clock: systemClock(),
  random: systemRandom(),
});
await transport.start();
transport.setAddresses(peer, [address]);
const face = remoteFace({ transport, replicas: () => [peer], timeoutMs: 5_000 });
await face.start();
console.log((await face.list({ kind: "Node" }, { format: "json" })).items.map(({ ref }) => ref.name));
await transport.shutdown();
