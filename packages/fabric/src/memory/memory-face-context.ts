import { FabricError } from "../errors.ts";
import type { Formation } from "../formation/formation.ts";
import type { Generation, NodeId } from "../ids.ts";
import { objectCatalog } from "../objects/object-catalog.ts";
import { privateCatalog } from "../objects/private-keys.ts";
import type { AgentAccess } from "../seams/agent.ts";
import { silentLogger, silentMetrics } from "../seams/logger.ts";
import type { ClusterAccess, ClusterNode, ClusterNodes, FaceNode, ServedFaceContext } from "../seams/served-face.ts";
import { jsonObjectCodec } from "./json-codec.ts";
import { memoryCatalog, type MemoryCatalog } from "./memory-catalog.ts";
import { memorySpace } from "./memory-space.ts";

/** The context that a face is tested with. A test overrides what it needs. */
export type MemoryFaceContextOptions = Pick<ServedFaceContext, "clock" | "random" | "formats"> &
  Partial<Omit<ServedFaceContext, "node" | "nodes">> & {
    /** The face's own directory on disk. */
    readonly directory: string;
    /** The catalog behind `objects` and `keys`; a new one by default. */
    readonly catalog?: MemoryCatalog;
    /** The names of the cluster's nodes, all alive; the first one is this node. `["node-1"]` by default. */
    readonly nodes?: readonly string[];
  };

async function unavailable(): Promise<never> {
  throw new FabricError("FACE_UNAVAILABLE", "this test context has no such part");
}

/** A context for tests of a served face: a catalog in memory, and nodes that are only names. */
export function memoryFaceContext(options: MemoryFaceContextOptions): ServedFaceContext {
  const { directory, catalog = memoryCatalog(), nodes: names = ["node-1"], ...given } = options;
  const nodes = names.map((name, index) => testNode(name, index));
  const [self] = nodes as [ClusterNode];
  const node: FaceNode = { id: self.id, name: self.name, zone: "default", version: "0.0.0", directory };
  return {
    node,
    objects: objectCatalog(catalog, jsonObjectCodec()),
    keys: privateCatalog(catalog, "test"),
    space: memorySpace(options),
    nodes: fixedNodes(self.id, nodes),
    access: noAccess,
    agents: noAgents,
    logger: silentLogger,
    metrics: silentMetrics,
    signal: new AbortController().signal,
    ...given,
  };
}

const noAgents: AgentAccess = { open: unavailable };

const noAccess: ClusterAccess = {
  certificateAuthority: unavailable,
  serverCertificate: unavailable,
  signClient: unavailable,
  issueToken: unavailable,
  verifyToken: unavailable,
  tokenKeys: unavailable,
};

function testNode(name: string, index: number): ClusterNode {
  const id = (index + 1).toString(16).padStart(64, "0") as NodeId;
  return { id, name, addresses: [`127.0.0.1:${7400 + index}`], isAlive: true, facts: new Map([["zone", "default"]]) };
}

function fixedNodes(self: NodeId, nodes: readonly ClusterNode[]): ClusterNodes {
  const formation: Formation = { generation: 0 as Generation, nodes: new Map(), tombstones: new Set() };
  return {
    formation: () => formation,
    membership: () => ({ self, members: new Map() }),
    leader: () => self,
    list: () => nodes,
    onChange: () => () => undefined,
    order: unavailable,
  };
}
