import {
  type Address,
  type Duty,
  type FacePlugin,
  type Genesis,
  InvalidValueError,
  type Logger,
  type NodeId,
  type TopologyStrategy,
} from "@revoada/fabric";
import { nodeDisk } from "@revoada/fabric/node";
import type { ChainLimits, ClusterDeclaration, HistoryLimits } from "@revoada/formation";
import { checkDuty, fileArchive } from "@revoada/formation/internal";
import { type Policy, topologyByName } from "@revoada/topology";
import { isVisitable, refuseAsync, refuseUnknown, requireBooleans } from "@revoada/utils";
import { type AuditOptions, checkAuditOptions } from "./audit/options.ts";
import { nodeNamePattern } from "./checks.ts";
import type { DiscoverySource } from "./peers/sources.ts";
import type { NodeService } from "./service.ts";
import type { AskedExpectation } from "./start/expect/together.ts";

/** The options of a node that the host reads itself. */
export interface CoreOptions {
  /** The data directory. It is created if needed. If it belongs to a cluster, the node resumes there. */
  readonly directory: string;
  /**
   * Founds the cluster of `declaration` if the directory belongs to none. Pass it for the first start of one node only: after the loss of its
   * directory, a node that still has it founds a second cluster.
   */
  readonly bootstrap?: boolean | undefined;
  /** The cluster that `bootstrap` or `expect` founds. A node that joins or resumes compares it with the committed one. */
  readonly declaration?: ClusterDeclaration | undefined;
  /** A join token. The founder writes one to the file `join-token` in its directory. */
  readonly join?: string | undefined;
  /** Founds the cluster together with these nodes, which all start with the same options. */
  readonly expect?: AskedExpectation | undefined;
  /** The operator keys of a new cluster whose strategy requires signatures. A function is called on the founder only. */
  readonly operators?:
    | readonly NodeId[]
    | ((declaration: ClusterDeclaration) => Promise<readonly NodeId[]>)
    | undefined;
  /** `host:port` for peers. Default: that of the last start, else `127.0.0.1:7400`. */
  readonly listen?: Address | undefined;
  /** The address that peers dial, if it is not `listen`. */
  readonly advertise?: Address | undefined;
  /** Whether the cluster must be able to connect to this node before it admits it. Default: yes, except with a token for workers or observers. */
  readonly dialBack?: boolean | undefined;
  /** The IPv4 address at which visitors reach this machine, on a link or behind one-to-one NAT; `none` if they cannot. Default: the peers' address. */
  readonly publicAddress?: string | undefined;
  /** Serves `/healthz` and `/metrics` there. */
  readonly adminListen?: Address | undefined;
  /** A DNS label. Default: that of the last start, else the host's name with a part of the node's id. */
  readonly name?: string | undefined;
  readonly zone?: string | undefined;
  readonly rack?: string | undefined;
  /** The version that upgrade migration compares. Default: that of this release. */
  readonly upgradeVersion?: string | undefined;
  /**
   * For a small machine that is there for its vote: it leads, and does duties, only while no other node can, and gets no backups, certificates or
   * images to look after. Give it no runtime and no served face.
   */
  readonly voteOnly?: boolean | undefined;
  readonly faces?: readonly FacePlugin[] | undefined;
  /** The memory limit of the thread of faces and controllers, at least 128 MiB. Default: a quarter of the machine's, from 256 MiB to 4 GiB. */
  readonly faceMemoryBytes?: number | undefined;
  /** Such as `workloads()` and `content()`. A node with a face has `workloads()` without runtimes by default. */
  readonly services?: readonly NodeService[] | undefined;
  /** Work for the masters. Must be the same on every node. */
  readonly duties?: readonly Duty[] | undefined;
  /** How the formation loop decides, in order. Must be the same on every node. */
  readonly policies?: readonly Policy[] | undefined;
  /** Finds peers whose addresses have changed, such as `seeds()` and `libp2p()`. */
  readonly discovery?: readonly DiscoverySource[] | undefined;
  /** The topologies that this node may follow. Default: that of `declaration`, and the built-in ones. */
  readonly topologies?: (() => Promise<FindTopology>) | undefined;
  /** Replaces the comparison with `declaration` when the node joins or resumes. A rejection fails the start. */
  readonly accept?: ((committed: ClusterDeclaration, genesis: Genesis) => Promise<void>) | undefined;
  readonly history?: HistoryLimits | undefined;
  /** Where old blocks of the chain are archived, and how many stay. Without a directory, all stay. */
  readonly chainArchive?:
    | { readonly directory?: string | undefined; readonly keepBlocks?: number | undefined }
    | undefined;
  /** Lets the leader answer reads without asking a majority, which relies on the rates of clocks. */
  readonly leaseReads?: boolean | undefined;
  /** The time between comparisons of the replicas' states. Default: an hour. */
  readonly stateCheckMs?: number | undefined;
  /** Where the calls of faces, operators and this handle are recorded. Default: in files of the data directory. */
  readonly audit?: AuditOptions | undefined;
  /** Default: silent. */
  readonly logger?: Logger | undefined;
  /** Abandons a start that is under way. */
  readonly signal?: AbortSignal | undefined;
}

/** Finds a topology by its name; throws `TOPOLOGY_UNKNOWN` for a name that it does not know. */
export type FindTopology = (name: string, options?: { readonly minNodes?: number }) => TopologyStrategy;

export const coreOptionNames: readonly (keyof CoreOptions)[] = [
  "directory",
  "bootstrap",
  "declaration",
  "join",
  "expect",
  "operators",
  "listen",
  "advertise",
  "dialBack",
  "publicAddress",
  "adminListen",
  "name",
  "zone",
  "rack",
  "upgradeVersion",
  "voteOnly",
  "faces",
  "duties",
  "policies",
  "discovery",
  "topologies",
  "accept",
  "history",
  "chainArchive",
  "leaseReads",
  "stateCheckMs",
  "logger",
  "signal",
  "faceMemoryBytes",
  "audit",
  "services",
];

/** Checks what no layer checks before the data directory is written. Throws `FABRIC_INVALID_VALUE`. */
export function checkOptions(options: CoreOptions): void {
  const { directory, name, stateCheckMs = 1, faceMemoryBytes = 2 ** 30 } = options;
  if (typeof directory !== "string" || directory === "") throw new InvalidValueError("directory", directory, "a path");
  if (name !== undefined && !nodeNamePattern.test(name)) throw new InvalidValueError("name", name, "a DNS label");
  const { publicAddress = "none" } = options;
  if (publicAddress !== "none" && !isVisitable(publicAddress))
    throw new InvalidValueError("publicAddress", publicAddress, "none, or an IPv4 address that other machines reach");
  for (const place of ["zone", "rack"] as const)
    if (!/^.{1,64}$/.test(options[place] ?? "default"))
      throw new InvalidValueError(place, options[place], "1 to 64 characters");
  if (!Number.isFinite(faceMemoryBytes) || faceMemoryBytes < 128 * 2 ** 20)
    throw new InvalidValueError("faceMemoryBytes", faceMemoryBytes, "at least 128 MiB");
  if (!(stateCheckMs > 0)) throw new InvalidValueError("stateCheckMs", stateCheckMs, "a positive number");
  requireBooleans("node", options, ["bootstrap", "dialBack", "voteOnly", "leaseReads"]);
  const rival = (["join", "expect"] as const).find((way) => options[way] !== undefined);
  if (options.bootstrap === true && rival !== undefined)
    throw new InvalidValueError("bootstrap", true, `no bootstrap together with ${rival}`);
  refuseUnknown("history", options.history ?? {}, ["keepRevisions", "keepMs", "maxBytes"]);
  refuseUnknown("chainArchive", options.chainArchive ?? {}, ["directory", "keepBlocks"]);
  const { services = [] } = options;
  const repeated = services.find((one, index) => services.findIndex((other) => other.name === one.name) < index);
  if (repeated !== undefined) throw new InvalidValueError("services", repeated.name, "each service once");
  for (const duty of options.duties ?? []) checkDuty(duty);
  for (const policy of options.policies ?? []) refuseAsync(`policy ${policy.name}`, policy, ["decide"]);
  checkAuditOptions(options.audit ?? {});
}

/** The cluster that the node was told to found, if its directory belongs to none. */
export function declarationToFound({ bootstrap, expect, declaration }: CoreOptions): ClusterDeclaration | undefined {
  return bootstrap === true || expect !== undefined ? declaration : undefined;
}

/** The topologies that a node may follow now. */
export async function topologiesOf({ topologies, declaration }: CoreOptions): Promise<FindTopology> {
  if (topologies !== undefined) return topologies();
  const own = declaration?.topology;
  return (name, options = {}) =>
    own?.name === name && (options.minNodes ?? own.minNodes) === own.minNodes ? own : topologyByName(name, options);
}

/** The archive in a directory, by default the configured one. */
export function archiveOf(
  { chainArchive = {} }: CoreOptions,
  directory: string | undefined = chainArchive.directory,
): ChainLimits | undefined {
  if (directory === undefined) return undefined;
  const { keepBlocks } = chainArchive;
  return { sink: fileArchive(nodeDisk(directory), directory), ...(keepBlocks === undefined ? {} : { keepBlocks }) };
}
