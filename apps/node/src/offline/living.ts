import type { NodeId, ReplicaId } from "@revoada/fabric";
import { systemClock, systemRandom } from "@revoada/fabric/node";
import { loadPeers } from "@revoada/host/internal";
import { tlsTransport } from "@revoada/transport-tls";
import type { StoppedNode } from "./stopped-node.ts";

/** The timeout for probing a voter. A recovery splits the cluster if a majority is only slow. */
const probeTimeoutMs = 10_000;
/** The join channel accepts any peer. Only the handshake is used. */
const joinChannel = { name: "/revoada/join/1", channel: "join" } as const;

/** The nodes that complete a handshake at their last known address. */
export async function livingAmong(node: StoppedNode, nodes: readonly NodeId[]): Promise<readonly NodeId[]> {
  await using transport = tlsTransport({
    privateKey: node.identity.seed,
    listen: [],
    addresses: await loadPeers(node.data.paths.peers),
    admission: (_peer, channel) => channel === "join",
    limits: { dialTimeoutMs: probeTimeoutMs, handshakeTimeoutMs: probeTimeoutMs },
    clock: systemClock(),
    random: systemRandom(),
  });
  await transport.start();
  const answers = await Promise.all(
    nodes.map(async (peer) => {
      try {
        const stream = await transport.open(peer, joinChannel, { signal: AbortSignal.timeout(probeTimeoutMs) });
        stream.abort();
        return [peer];
      } catch {
        // Unreachable, or another key answered.
        return [];
      }
    }),
  );
  return answers.flat();
}

/** Whether the reachable nodes form a quorum in each half of the configuration. */
export function couldAgree(
  configuration: { readonly voters: readonly ReplicaId[]; readonly outgoing?: readonly ReplicaId[] },
  there: ReadonlySet<NodeId>,
): boolean {
  const holds = (voters: readonly ReplicaId[]): boolean =>
    2 * voters.filter(({ id }) => there.has(id)).length > voters.length;
  return holds(configuration.voters) && (configuration.outgoing === undefined || holds(configuration.outgoing));
}
