import { shortId } from "@revoada/fabric/internal";
import { ClusterDeclaration } from "@revoada/formation";
import {
  type FabricFace,
  type FabricStrategy,
  type InvalidValueError,
  isFabricError,
  type NodeId,
  parseStrategy,
  prescribedStrategies,
} from "@revoada/fabric";
import { DeclarationMismatchError } from "@revoada/formation/internal";
import { hint } from "@revoada/utils";
import type { FileValue, NodeConfig } from "../config/node-config.ts";
import { looksLikeFile } from "../config/settings.ts";
import { ConfigInvalidError } from "../errors.ts";
import { readOperatorKey } from "../operator/keys.ts";
import { knownTopologies, namedOnly } from "./topologies.ts";

const defaultStrategy = "homelab";

/** The declared face of new clusters. */
export const rawFace: FabricFace = { name: "raw", kind: { protocol: "pure-raft" } };

/** As many masters as the strategy has voters, and any number of workers. */
export function defaultTopology({ consensus }: FabricStrategy): string {
  return consensus.protocol === "standalone" ? "solo" : `cluster_${consensus.quorumSize}m_nw`;
}

type Asked = Pick<NodeConfig, "topology" | "topologyPackages" | "minNodes" | "strategy" | "autopilot">;

/** Builds and validates the declaration of a new cluster. */
export async function declare(asked: Asked): Promise<ClusterDeclaration> {
  const strategy = withAutopilot(await askedStrategy(asked.strategy ?? defaultStrategy), asked);
  const find = await knownTopologies(asked.topology, asked.topologyPackages);
  const topology = find(asked.topology ?? defaultTopology(strategy), minNodesOf(asked));
  return ClusterDeclaration.create(strategy, rawFace, topology);
}

/** Compares the given settings with the committed declaration. Rejects with `CLUSTER_DECLARATION_MISMATCH`. */
export async function checkDeclaration(asked: Asked, committed: ClusterDeclaration): Promise<void> {
  const { topology, strategy } = committed;
  if (asked.topology !== undefined && asked.topology !== topology.name)
    throw mismatch(`topology ${asked.topology}`, committed);
  if (asked.minNodes !== undefined && asked.minNodes !== topology.minNodes)
    throw mismatch(`min-nodes ${asked.minNodes}`, committed);
  if (asked.strategy === undefined) {
    if (canonicalText(withAutopilot(strategy, asked)) !== canonicalText(strategy))
      throw mismatch("autopilot", committed);
    return;
  }
  const wanted = withAutopilot(await askedStrategy(asked.strategy), asked);
  if (canonicalText(wanted) !== canonicalText(strategy)) throw mismatch(`strategy ${wanted.name}`, committed);
}

/**
 * Like {@link checkDeclaration}, but also accepts the declaration of genesis, and returns `outdated` then. Otherwise a switch would keep the founder
 * from coming back after its next reboot.
 */
export async function checkMemberDeclaration(
  asked: Asked,
  committed: ClusterDeclaration,
  genesis: { readonly declaration: Uint8Array },
): Promise<"current" | "outdated"> {
  try {
    await checkDeclaration(asked, committed);
    return "current";
  } catch (error) {
    await checkDeclaration(asked, ClusterDeclaration.decode(genesis.declaration, namedOnly)).catch(() => {
      throw error;
    });
    return "outdated";
  }
}

/** Applies autopilot overrides to a strategy. */
function withAutopilot(strategy: FabricStrategy, { autopilot }: Asked): FabricStrategy {
  return autopilot === undefined ? strategy : { ...strategy, autopilot: { ...strategy.autopilot, ...autopilot } };
}

/** The operator keys for genesis. Allowed only if the strategy requires signatures. */
export async function foundingOperators(
  { operatorKeys = [] }: Pick<NodeConfig, "operatorKeys">,
  { strategy }: ClusterDeclaration,
): Promise<readonly NodeId[]> {
  const isRequired = strategy.attestation.requireOperatorSignature;
  if (isRequired && operatorKeys.length === 0)
    throw new ConfigInvalidError(
      "--operator-key",
      `strategy ${strategy.name} requires operator signatures: make a key with revoada operator create FILE and name FILE.pub here`,
    );
  if (!isRequired && operatorKeys.length > 0)
    throw new ConfigInvalidError("--operator-key", `strategy ${strategy.name} requires no operator signatures`);
  return Promise.all(operatorKeys.map((path) => readOperatorKey(path)));
}

/** Compares the configured operator keys with genesis. Rejects with `CLUSTER_DECLARATION_MISMATCH`. */
export async function checkOperators(
  { operatorKeys }: Pick<NodeConfig, "operatorKeys">,
  genesis: { readonly operators: readonly NodeId[] },
  committed: ClusterDeclaration,
): Promise<void> {
  if (operatorKeys === undefined) return;
  const keys = await Promise.all(operatorKeys.map((path) => readOperatorKey(path)));
  const other = keys.find((key) => !genesis.operators.includes(key));
  if (other !== undefined) throw mismatch(`operator key ${shortId(other)}, which genesis does not name`, committed);
}

function mismatch(given: string, committed: ClusterDeclaration): DeclarationMismatchError {
  return new DeclarationMismatchError(given, committed.id());
}

/** Loads a strategy by name, from a file, or from an inline value. */
export async function askedStrategy(asked: NonNullable<NodeConfig["strategy"]>): Promise<FabricStrategy> {
  if (typeof asked !== "string") return strategyOf(asked);
  const prescribed = Object.hasOwn(prescribedStrategies, asked) ? prescribedStrategies[asked] : undefined;
  if (prescribed !== undefined) return prescribed();
  if (!looksLikeFile(asked)) {
    const known = Object.keys(prescribedStrategies);
    throw new ConfigInvalidError(
      "strategy",
      `unknown strategy ${JSON.stringify(asked)}${hint(asked, known)} (known: ${known.join(", ")}, or a file)`,
    );
  }
  return strategyInFile(asked, asked);
}

/** Reads a strategy file. `shownPath` is used in messages. */
export async function strategyInFile(shownPath: string, path: string): Promise<FabricStrategy> {
  const { readPlainFile } = await import("../config/config-file.ts");
  return strategyOf(await readPlainFile(shownPath, path));
}

/** Errors name the file, line, column and field. */
function strategyOf({ value, placeOf }: FileValue): FabricStrategy {
  try {
    return parseStrategy(value, "strategy");
  } catch (error) {
    if (!isFabricError(error, "FABRIC_INVALID_VALUE")) throw error;
    const inside = (error as InvalidValueError).path.split(".").slice(1);
    throw new ConfigInvalidError(placeOf(inside), error.message);
  }
}

function minNodesOf(asked: Asked): { readonly minNodes?: number } {
  return asked.minNodes === undefined ? {} : { minNodes: asked.minNodes };
}

/** Serializes a value independently of field order. */
function canonicalText(value: unknown): string {
  return JSON.stringify(value, (_key, inner: unknown) =>
    typeof inner === "object" && inner !== null && !Array.isArray(inner)
      ? Object.fromEntries(Object.entries(inner).toSorted(([a], [b]) => (a < b ? -1 : 1)))
      : inner,
  );
}
