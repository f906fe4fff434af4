/** Makes a data directory a member of its cluster before the service exists. So a refusal reaches the operator, and no token is stored. */
import { existsSync, readdirSync } from "node:fs";
import { rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { createNode } from "@revoada/cluster";
import { FabricError, isFabricError, type JoinToken } from "@revoada/fabric";
import { readNodeFile } from "@revoada/host";
import { dataPaths, type NodeFile } from "@revoada/host/client";
import { refuseForeignDirectory } from "@revoada/host/internal";
import { foundedMark, OtherClusterError } from "@revoada/host/internal/client";
import { fixedAddressOf } from "../address/own-address.ts";
import type { NodeConfig } from "../config/node-config.ts";
import { checkMember, isLimited } from "../daemon/check-settings.ts";
import { checkDeclaration, declare, foundingOperators } from "../daemon/declare.ts";
import { plainOptionsOf } from "../daemon/node-options.ts";
import { knownTopologies } from "../daemon/topologies.ts";
import { SetupRefusedError } from "../errors.ts";
import { unsignedAttestor } from "../operator/keys.ts";
import { reachCluster, unreachableError } from "./reach-cluster.ts";

const leaveTimeoutMs = 30_000;

/** The membership that the directory already has, if any. Rejects if it is not the one that is asked for. No token means founding. */
export async function presentMembership(
  config: NodeConfig,
  token: JoinToken | undefined,
): Promise<NodeFile | undefined> {
  const { dataDir } = config;
  const paths = dataPaths(dataDir);
  const file = await readNodeFile(paths);
  if (file === undefined) {
    if (existsSync(dataDir)) await refuseForeignDirectory(dataDir);
    return undefined;
  }
  const isFounder = unsignedAttestor().openGenesis(file.genesis).storeId === file.store;
  if (token === undefined && !isFounder && file.left !== true)
    throw new OtherClusterError(dataDir, file.cluster, "one that this machine founded");
  await checkMember(config, file, token);
  return file;
}

/** Rejects if founding or joining is bound to fail. It does not use the token up. */
export async function checkEntrance(
  config: NodeConfig,
  token: JoinToken | undefined,
  signal: AbortSignal,
): Promise<void> {
  if (config.interface !== undefined && fixedAddressOf(config.listen) === undefined)
    throw new SetupRefusedError(`the link ${config.interface} is down or has no IPv4 address: see ip -4 address`);
  if (config.listen === undefined)
    throw new SetupRefusedError("cannot tell at which address the other machines reach this one: give --listen");
  if (token === undefined && config.voteOnly === true)
    throw new SetupRefusedError(
      "run init on a machine that runs programs, and add --vote-only to the join line that it prints",
    );
  if (config.bootstrapExpect !== undefined) throw new SetupRefusedError("the settings have bootstrapExpect: remove it");
  if (token === undefined ? config.join !== undefined : config.bootstrap)
    throw new SetupRefusedError(`the settings have ${token === undefined ? "join" : "bootstrap"}: remove it`);
  if (token === undefined) {
    await foundingOperators(config, await declare(config));
    return;
  }
  // Discovery may find the voters elsewhere.
  if (plainOptionsOf(config).discovery?.length) return;
  const reach = await reachCluster(token, signal);
  if (reach.answering.length === 0) throw unreachableError(reach);
}

/** Runs a node without faces and programs until it is a member. `isLimited` is true for a worker or observer token. */
export async function enterCluster(
  config: NodeConfig,
  token: string | undefined,
  signal: AbortSignal,
): Promise<{ readonly isLimited: boolean }> {
  const { dataDir } = config;
  const before = existsSync(dataDir) ? readdirSync(dataDir) : undefined;
  try {
    await using node = await createNode({
      ...plainOptionsOf(config),
      dialBack: config.dialBack !== "off",
      ...(token === undefined ? { bootstrap: true, declaration: await declare(config) } : { join: token }),
      operators: (founded) => foundingOperators(config, founded),
      topologies: () => knownTopologies(config.topology, config.topologyPackages),
      accept: (committed) => checkDeclaration(config, committed),
      signal,
    });
    if (token === undefined) await writeFile(join(dataDir, foundedMark), "");
    if (config.voteOnly !== true || !isLimited(node)) return { isLimited: isLimited(node) };
    await node.leave({ timeoutMs: leaveTimeoutMs });
  } catch (error) {
    // After any other failure the cluster may have admitted this key, and the next attempt needs it.
    if (!isFabricError(error, "JOIN_REFUSED", "JOIN_DIAL_BACK_FAILED", "CLUSTER_NAME_TAKEN") || error.retryable)
      throw error;
    if (existsSync(dataPaths(dataDir).node)) throw error;
    await removeNewFiles(dataDir, before);
    if (error.code !== "JOIN_REFUSED") throw error;
    const advice = "if the token has expired, revoada token create on a master makes a new one";
    throw new FabricError(error.code, `${error.message}; ${advice}`, { cause: error });
  }
  await removeNewFiles(dataDir, before);
  throw new SetupRefusedError(
    "a worker or observer token gives no vote: for --vote-only, take one from revoada token create without --role",
  );
}

/** `before` is undefined if the directory did not exist. */
async function removeNewFiles(directory: string, before: readonly string[] | undefined): Promise<void> {
  const made = before === undefined ? [""] : readdirSync(directory).filter((name) => !before.includes(name));
  for (const name of made) await rm(join(directory, name), { recursive: true });
}
