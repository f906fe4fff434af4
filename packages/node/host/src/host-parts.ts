/** What a composer gives the host beside the user's options. The host knows pods, backups and faces only through these. */
import type { BoundPods } from "@revoada/access";
import type {
  Clock,
  ClusterNodes,
  FabricFace,
  Face,
  FacePlugin,
  Logger,
  NodeId,
  NodePolicy,
  ObjectCatalog,
  ServiceHost,
  Transport,
} from "@revoada/fabric";
import type { ObjectCodec } from "@revoada/fabric/objects";
import type { ClusterLayers } from "@revoada/formation";
import type { NodeLayers } from "./layers.ts";
import type { NodeService } from "./service.ts";

/** The parts of one run of a node. */
export interface HostParts {
  readonly layers: NodeLayers;
  readonly peerFace: PeerFace;
  /** The plugin for a declared face that none of the node's `faces` serves; undefined if it needs none. */
  readonly declaredFace?: (face: FabricFace) => Promise<FacePlugin | undefined>;
  readonly features: NodeFeatures;
}

/** How nodes call each other's native face. */
export interface PeerFace {
  /** Serves each peer the face that `faceFor` chooses, until the returned function is called. */
  readonly serve: (parts: {
    readonly transport: Transport;
    readonly face: Face;
    readonly faceFor: (peer: NodeId) => Face;
  }) => () => void;
  /** The face of a node that holds no replica. */
  readonly connect: NonNullable<ClusterLayers["remoteFace"]>;
}

/** What a node does beside being a member. */
export interface NodeFeatures {
  /** They start before those of the host, and those of the option `services`. */
  readonly services: readonly NodeService[];
  /** Adds the services that depend on which others and which faces the node has. They start last. */
  complete(set: ServiceList, faces: readonly FacePlugin[]): Promise<void>;
  /** Further fields of `status`. */
  statusOf(service: ServiceHost["service"]): object;
  /** Wraps the members as services and faces see them, to refine which are alive. */
  watchNodes(parts: {
    readonly nodes: ClusterNodes;
    readonly restartMs: () => number;
    readonly clock: Clock;
  }): ClusterNodes & Disposable;
  readonly rights: NodeRights;
}

/** The services of a node that has not started yet. */
export interface ServiceList {
  add(services: readonly NodeService[]): Promise<void>;
  readonly find: ServiceHost["service"];
  duties(): readonly { readonly name: string }[];
}

/** What nodes with a role limit may do. */
export interface NodeRights {
  /** The kinds that their command line may list. */
  readonly listableKinds: ReadonlySet<string | undefined>;
  /** Called before the member starts. The policy's answers may wait for {@link NodeRights.start}. */
  policy(options: { readonly codec: ObjectCodec; readonly podRange: string }): NodePolicy;
  /** Called once the catalog can be read. The result tells which Secrets and tokens such a node gets. */
  start(context: {
    readonly objects: ObjectCatalog;
    readonly clock: Clock;
    readonly logger: Logger;
    readonly signal: AbortSignal;
  }): BoundPods;
}
