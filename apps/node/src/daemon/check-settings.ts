/** Finds what would stop a node at its start, without starting one. `config validate`, `init` and `join` share it. */
import { ClusterDeclaration, type Node } from "@revoada/cluster";
import type { JoinToken } from "@revoada/fabric";
import { shortId } from "@revoada/fabric/internal";
import { dataPaths, type NodeFile } from "@revoada/host/client";
import { NameChangedError, NodeLeftError, OtherClusterError } from "@revoada/host/internal/client";
import type { NodeConfig } from "../config/node-config.ts";
import { clashOf, portsOf } from "../doctor/ports.ts";
import { ConfigInvalidError } from "../errors.ts";
import { unsignedAttestor } from "../operator/keys.ts";
import { readIfPresent } from "../service/system.ts";
import { checkMemberDeclaration } from "./declare.ts";
import { plainOptionsOf, servicesOf } from "./node-options.ts";
import { namedOnly } from "./topologies.ts";

/** Throws if settings that are each valid do not go together. */
export function checkCombination(config: NodeConfig): void {
  // The plugins check their options when they are made, and do nothing until a node starts them.
  servicesOf(config);
  plainOptionsOf(config);
  const clash = clashOf(portsOf(config));
  if (clash !== undefined) throw new ConfigInvalidError(clash.flag, clash.why);
}

/** Rejects if the settings or the token contradict the node that the data directory has. */
export async function checkMember(config: NodeConfig, file: NodeFile, token: JoinToken | undefined): Promise<void> {
  const { dataDir } = config;
  if (file.left === true) throw new NodeLeftError(dataDir, shortId(file.cluster));
  if (token !== undefined && token.clusterId !== file.cluster)
    throw new OtherClusterError(dataDir, file.cluster, token.clusterId);
  const name = readIfPresent(dataPaths(dataDir).name)?.trim();
  if (name !== undefined && config.name !== undefined && name !== config.name)
    throw new NameChangedError(name, config.name, dataDir);
  const genesis = unsignedAttestor().openGenesis(file.genesis);
  const committed = ClusterDeclaration.decode(file.declaration ?? genesis.declaration, namedOnly);
  await checkMemberDeclaration(config, committed, genesis);
}

/** True if the node has joined with a worker or observer token. A token does not show that beforehand. */
export function isLimited(node: Node): boolean {
  return node.cluster.formation().nodes.get(node.status().id)?.limitedTo !== undefined;
}
