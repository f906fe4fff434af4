import type { ClusterMember } from "@revoada/formation";
import type { Clock, Logger } from "@revoada/fabric";
import type { DataDirectory } from "../data-directory/data-directory.ts";
import { tokenDefaults } from "../defaults.ts";
import type { Expectation } from "./expect/expectation.ts";
import { groupIdOf, type PreparedNode } from "./prepared-node.ts";

interface FoundingParts {
  readonly cluster: ClusterMember;
  readonly node: PreparedNode;
  readonly data: DataDirectory;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly signal: AbortSignal;
}

/** The interval for checking whether all bootstrap nodes have joined. */
const bootstrapPollMs = 2_000;
/** Nobody can make another token for the bootstrap nodes, whose machines may start much later. */
const bootstrapTokenTtlMs = 24 * 3_600_000;

/** Starts discovery. A founder first looks for the other bootstrap nodes. */
export async function startDiscovery(parts: FoundingParts): Promise<void> {
  const { cluster, node } = parts;
  const { discovery, expectation, origin } = node;
  discovery.shun(
    (id) => cluster.isRunning() && (cluster.formation().tombstones.has(id) || cluster.names().isRemoved(id)),
  );
  const isFounder = expectation?.isFounder === true;
  await discovery.meet(isFounder ? expectation.meetingGroup() : groupIdOf(origin.genesis.clusterId));
}

/** Switches to the cluster's discovery group once all bootstrap nodes have joined. */
export function meetCluster(parts: FoundingParts): void {
  const { cluster, node, clock, logger } = parts;
  const { discovery, expectation, origin } = node;
  if (expectation?.isFounder !== true || parts.signal.aborted || !cluster.isRunning()) return;
  if (expectation.nodes.some(({ id }) => !cluster.formation().nodes.has(id)))
    return void clock.schedule(bootstrapPollMs, () => meetCluster(parts));
  discovery.meet(groupIdOf(origin.genesis.clusterId)).catch((error: unknown) => {
    logger.error("discovery stopped", { error });
  });
}

/** Writes the founder's first join token. A failure is not fatal. */
export async function writeFirstToken(parts: FoundingParts): Promise<void> {
  const { cluster, node, data, logger, signal } = parts;
  try {
    await data.writeJoinToken(node.attestor.encodeToken(await cluster.createToken({ ...tokenDefaults, signal })));
    logger.info("others may join with the token", { file: data.paths.joinToken });
  } catch (error) {
    logger.error("failed to create a join token; use revoada token create", { error });
  }
}

/** Keeps the shared bootstrap token valid while a bootstrap node is missing. */
export async function admitBootstrapNodes(parts: FoundingParts, expectation: Expectation): Promise<void> {
  const { cluster, logger, clock, signal } = parts;
  const material = expectation.tokenMaterial();
  const id = material.subarray(0, 16).toHex();
  try {
    if (expectation.nodes.every((node) => cluster.formation().nodes.has(node.id))) return;
    const known = (await cluster.tokens({ signal })).find(({ tokenId }) => tokenId === id);
    if (known !== undefined && known.expiresMs > clock.wallMs() && known.usesLeft > 0) return;
    if (known !== undefined) await cluster.revokeToken(id, { signal });
    const uses = expectation.others.length;
    await cluster.createToken({ ttlMs: bootstrapTokenTtlMs, uses, label: "bootstrap-expect", material, signal });
  } catch (error) {
    if (!signal.aborted) logger.error("failed to admit the other bootstrap nodes", { error });
  }
}
