import {
  FabricError,
  isFabricError,
  type TopologyPackage,
  type TopologyPackageOptions,
  type TopologyStrategy,
} from "@revoada/fabric";
import { describeShape } from "@revoada/fabric/internal";
import type { FindTopology } from "@revoada/host";
import { shapedTopology, topologyByName } from "@revoada/topology";
import { importPackage, isPackageName, locatePackage, missingExport } from "../packages.ts";

/** A package that is named as a topology cannot be used as one. */
class TopologyPackageError extends FabricError {
  constructor(name: string, why: string, cause?: unknown) {
    super("TOPOLOGY_PACKAGE_INVALID", `package ${name} cannot be used as a topology: ${why}`, { cause });
  }
}

interface NamedPackage {
  readonly package: string;
  readonly parameters: ReadonlyMap<string, string>;
}

/** `@scope/name?key=value&key=value`; undefined for what is no package name. */
function parseName(name: string): NamedPackage | undefined {
  const question = name.indexOf("?");
  const bare = question < 0 ? name : name.slice(0, question);
  if (!isPackageName(bare)) return undefined;
  return { package: bare, parameters: new Map(question < 0 ? [] : new URLSearchParams(name.slice(question + 1))) };
}

async function load(named: NamedPackage, path: string): Promise<TopologyPackage> {
  let loaded: Partial<TopologyPackage>;
  try {
    loaded = await importPackage(path);
  } catch (error) {
    throw new TopologyPackageError(named.package, error instanceof Error ? error.message : String(error), error);
  }
  if (typeof loaded.topology !== "function")
    throw new TopologyPackageError(named.package, missingExport("topology", loaded));
  return loaded as TopologyPackage;
}

const methods = ["targetMasters", "assign", "reactToLoss", "validate"] as const;

function make(named: NamedPackage, loaded: TopologyPackage, options: TopologyPackageOptions): TopologyStrategy {
  let made: TopologyStrategy;
  try {
    made = loaded.topology(options);
  } catch (error) {
    if (isFabricError(error)) throw error;
    throw new TopologyPackageError(named.package, error instanceof Error ? error.message : String(error), error);
  }
  const missing = methods.find(
    (method) => typeof (made as Partial<TopologyStrategy> | undefined)?.[method] !== "function",
  );
  if (missing !== undefined)
    throw new TopologyPackageError(
      named.package,
      `the result of \`topology\` has no \`${missing}\`: expected { name, minNodes, ${methods.join(", ")} }, got ${describeShape(made)}`,
    );
  if (made.name !== options.name)
    throw new TopologyPackageError(
      named.package,
      `its topology calls itself ${JSON.stringify(made.name)}, not ${options.name}`,
    );
  if (!Number.isSafeInteger(made.minNodes) || made.minNodes < 1)
    throw new TopologyPackageError(
      named.package,
      `\`minNodes\`: expected a whole number from 1, got ${describeShape(made.minNodes)}`,
    );
  return made;
}

/**
 * Loads the built-in topologies and the configured packages: `asked` with exact parameters, `allowed` with any. A
 * package is never loaded just because the cluster's declaration names it. Rejects with `TOPOLOGY_PACKAGE_INVALID`;
 * looking up a missing package throws `TOPOLOGY_UNKNOWN`.
 */
export async function knownTopologies(
  asked: string | undefined,
  allowed: readonly string[] = [],
): Promise<FindTopology> {
  const loaded = new Map<string, TopologyPackage>();
  for (const name of [...(asked === undefined ? [] : [asked]), ...allowed]) {
    const named = isBuiltIn(name) ? undefined : parseName(name);
    const path = named === undefined ? undefined : locatePackage(named.package);
    if (named !== undefined && path !== undefined && !loaded.has(named.package))
      loaded.set(named.package, await load(named, path));
  }
  return (name, options = {}) => {
    if (isBuiltIn(name)) return topologyByName(name, options);
    const named = parseName(name);
    const found = named === undefined ? undefined : loaded.get(named.package);
    const isNamed = name === asked || (named !== undefined && allowed.includes(named.package));
    if (named !== undefined && found !== undefined && isNamed)
      return make(named, found, { name, parameters: named.parameters, ...options });
    return unknown(name, isNamed);
  };
}

/** The package of a topology that is not built in. */
export function topologyPackageOf(name: string | undefined): string | undefined {
  return name === undefined || isBuiltIn(name) ? undefined : parseName(name)?.package;
}

function isBuiltIn(name: string): boolean {
  try {
    return topologyByName(name).name === name;
  } catch {
    return false;
  }
}

/** Throws `TOPOLOGY_UNKNOWN` with a remedy. */
function unknown(name: string, isNamed: boolean): never {
  try {
    topologyByName(name);
  } catch (error) {
    const named = parseName(name);
    if (named === undefined || !isFabricError(error)) throw error;
    const advice = isNamed
      ? `and no package ${named.package} is installed here`
      : `if it is a package, install ${named.package} and say --topology ${JSON.stringify(name)}, or --topology-package ${named.package}`;
    throw new FabricError(error.code, `${error.message}; ${advice}`);
  }
  throw new Error(`${name} is known`);
}

/** A placeholder for when only the topology's name matters. */
export const namedOnly: FindTopology = (name, { minNodes = 1 } = {}) =>
  shapedTopology({ name, minNodes, targetMasters: (eligible) => eligible });
