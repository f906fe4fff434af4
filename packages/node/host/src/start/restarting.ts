import { existsSync } from "node:fs";
import { readdir } from "node:fs/promises";
import { join } from "node:path";
import { shortId } from "@revoada/fabric/internal";
import type { DataDirectory } from "../data-directory/data-directory.ts";
import type { NodeFile } from "../data-directory/node-file.ts";
import { OtherClusterError, OtherStoreError } from "../errors.ts";
import { answerAsMember } from "./expect/together.ts";
import {
  acceptDeclaration,
  dependencies,
  finish,
  nextGeneration,
  openLog,
  type Parts,
  type PreparedNode,
  type PrepareOptions,
  requireStore,
} from "./prepared-node.ts";

/** Restarts an existing node. It neither founds nor joins. */
export async function restart(options: PrepareOptions, parts: Parts, file: NodeFile): Promise<PreparedNode> {
  const { config, data, logger } = options;
  const genesis = parts.attestor.openGenesis(file.genesis);
  if (genesis.clusterId !== file.cluster)
    throw new OtherClusterError(data.paths.directory, genesis.clusterId, file.cluster);
  const declaration = await acceptDeclaration(config, file.declaration ?? genesis.declaration, genesis);
  if (config.declaration !== undefined || config.join !== undefined) {
    logger.info("the data directory already belongs to a cluster; resuming", { cluster: shortId(file.cluster) });
  }
  if (parts.expectation !== undefined) answerAsMember(dependencies(options, parts, parts.expectation), file.genesis);
  await requireLog(data, file);
  const log = await openLog(options, file.cluster);
  await requireStore(data, log, file.store);
  return finish(options, {
    ...parts,
    declaration,
    genesis,
    log,
    file: { ...file, generation: nextGeneration(options.clock, file) },
  });
}

/** Refuses to recreate a missing log, which held this node's votes. */
async function requireLog(data: DataDirectory, file: NodeFile): Promise<void> {
  const { directory, walName } = data.paths;
  const folder = join(directory, walName);
  const names = existsSync(folder) ? await readdir(folder) : [];
  if (names.length === 0) throw new OtherStoreError(folder, "no log", file.store);
}
