/** The question by which a leader learns which nodes another voter reaches at this moment. */
import { InvalidValueError, isFabricError, type Messenger, type NodeId, parseNodeId } from "@revoada/fabric";
import { FieldReader, ignore } from "@revoada/utils";
import { decodeCanonical, encodeCanonical } from "../codec.ts";
import { protocols } from "../protocols.ts";

/** Short, because a session that is not renewed stops its singletons after 7 s. */
const probeTimeoutMs = 1_000;
const maxNodes = 256;

function encodeNodes(nodes: readonly NodeId[]): Uint8Array {
  return encodeCanonical({ version: 1, nodes });
}

function decodeNodes(bytes: Uint8Array): readonly NodeId[] {
  const fields = new FieldReader(decodeCanonical(bytes, "reach"), "reach");
  const version = fields.number("version");
  if (version !== 1) throw new InvalidValueError("reach.version", version, "1");
  const nodes = fields.read("nodes", (list, field) => {
    if (!Array.isArray(list) || list.length > maxNodes)
      throw new InvalidValueError(field, list, `a list of at most ${maxNodes} nodes`);
    return list.map((id) => parseNodeId(id, field));
  });
  fields.finish();
  return nodes;
}

/** Those of `nodes` that answer this node now. */
export async function reachedOf(
  transport: Messenger,
  nodes: readonly NodeId[],
  signal: AbortSignal,
): Promise<readonly NodeId[]> {
  const answers = async (id: NodeId): Promise<boolean> => {
    if (id === transport.localId) return true;
    return transport.request(id, protocols.path, new Uint8Array(), { timeoutMs: probeTimeoutMs, signal }).then(
      () => true,
      // That refusal is the answer of a node that is still starting.
      (error: unknown) => isFabricError(error, "TRANSPORT_UNSUPPORTED"),
    );
  };
  const results = await Promise.all(nodes.map(answers));
  return nodes.filter((_, at) => results[at]);
}

/** Answers {@link askReach} until the returned function is called. A node that would not take over from the asker reaches nobody. */
export function serveReach(transport: Messenger, wouldSucceed: (leader: NodeId) => boolean): () => void {
  return transport.handle(protocols.reach, {
    async onRequest(payload, { peer, signal }) {
      const nodes = decodeNodes(payload);
      return encodeNodes(wouldSucceed(peer) ? await reachedOf(transport, nodes, signal) : []);
    },
  });
}

/** Those of `nodes` that answer `voter` now. Empty if it does not say, or should not lead. */
export function askReach(
  transport: Messenger,
  voter: NodeId,
  nodes: readonly NodeId[],
  signal: AbortSignal,
): Promise<readonly NodeId[]> {
  return transport
    .request(voter, protocols.reach, encodeNodes(nodes.slice(0, maxNodes)), { timeoutMs: 2 * probeTimeoutMs, signal })
    .then(decodeNodes)
    .catch(ignore("a voter that cannot say is no successor", []));
}
