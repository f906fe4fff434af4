import type { Formation } from "../formation/formation.ts";
import type { NodeId } from "../ids.ts";
import type { Consistency, PrivateCatalog } from "./catalog.ts";
import type { AgentAccess, FaceUser } from "./agent.ts";
import type { Auditor } from "./audit.ts";
import type { Clock, Random } from "./clock.ts";
import type { FormatRegistry } from "./format-adapter.ts";
import type { KeySpace } from "./key-space.ts";
import type { Logger, Metrics } from "./logger.ts";
import type { MembershipView } from "./membership.ts";
import type { ObjectCatalog } from "./objects.ts";
import type { ClusterOverview } from "./overview.ts";

/** The properties of a served face. */
export interface ServedFaceManifest {
  /** A short name for people and for the face's private keys, such as `kubernetes`: 1 to 63 of `a-z`, `0-9`, `.` and `-`. */
  readonly name: string;
  /** The API that it serves and its version, such as `Kubernetes 1.32`. */
  readonly api: string;
  /** The API group of its own objects. Once one exists, a master runs the `./controller` export of the package. */
  readonly group?: string;
  /** True if it passes each request to `context.audit`. Otherwise the node records the face's use of its context. */
  readonly auditsRequests?: boolean;
}

/** The addresses of a face. */
export type FaceEndpoint =
  | { readonly type: "tcp"; /** For example `https://127.0.0.1:6443`, with the real port. */ readonly url: string }
  | { readonly type: "unix"; readonly path: string };

/** The node that a face runs on. */
export interface FaceNode {
  readonly id: NodeId;
  /** The name that people use, unique in the cluster: a DNS label. */
  readonly name: string;
  readonly zone: string;
  readonly rack?: string;
  readonly version: string;
  /** A directory for the face on this node. Created when the face starts; kept between starts. */
  readonly directory: string;
}

/** A node as faces and the scheduler see it: its record in the formation and its gossip. */
export interface ClusterNode {
  readonly id: NodeId;
  readonly name: string;
  /** Hosts and ports that other nodes connect to. */
  readonly addresses: readonly string[];
  readonly isAlive: boolean;
  /**
   * Why the pods of a node that is not alive stay in place. `restarting`: its machine confirms that they run. `undecided`: it has not had time
   * to say so.
   */
  readonly silence?: "restarting" | "undecided";
  /** Facts that the node gossips of itself, such as `zone`, `rack` and `version`. */
  readonly facts: ReadonlyMap<string, string>;
}

/** The cluster's nodes and the operations on them. */
export interface ClusterNodes {
  formation(): Formation;
  membership(): MembershipView;
  /** The Raft leader as this node knows it. */
  leader(): NodeId | undefined;
  /** Members of the formation, by name. */
  list(): readonly ClusterNode[];
  /** Calls `listener` after the formation, the leader or a node's liveness changed, until the returned function is called. */
  onChange(listener: () => void): () => void;
  /** Stops new work on the node (`cordon`), allows it again (`restore`), or removes the node from the cluster (`remove`). */
  order(
    verb: "cordon" | "restore" | "remove",
    node: NodeId,
    options?: { readonly signal?: AbortSignal },
  ): Promise<void>;
  /** Rejects if `order` would be refused now, and changes nothing. */
  checkOrder?(...order: Parameters<ClusterNodes["order"]>): Promise<void>;
}

/** A certificate and its private key, both as PEM. */
export interface ServerCertificate {
  /** The server's own certificate comes first; certificates that link it to earlier authorities may follow. */
  readonly certificate: string;
  readonly privateKey: string;
  readonly expiresMs: number;
}

/**
 * The cluster's authority for users. All nodes share one certificate authority and one key for tokens; a node without them asks a master.
 *
 * Both can be rotated, and single credentials revoked, so a result is valid only until `onChange` reports a change.
 */
export interface ClusterAccess {
  /** The certificate of the cluster's authority, as PEM. During a rotation, those of the previous authorities follow it. */
  certificateAuthority(): Promise<string>;
  /**
   * A certificate for a server on this node. `names`: DNS names and IP addresses that it is valid for. With `signal`, the node is unhealthy if the
   * latest certificate for these names is about to expire, until the signal aborts. `keepCertificate` of `@revoada/fabric/node` renews it.
   */
  serverCertificate(names: readonly string[], options?: { readonly signal?: AbortSignal }): Promise<ServerCertificate>;
  /** What `serverCertificate` adds to the names of every server: the floating address of the APIs. `onChange` reports a change. */
  sharedNames?(): Promise<readonly string[]>;
  /** Signs a client's PKCS #10 request (PEM) for `user`: its name becomes the CN and its groups the O of the subject. */
  signClient(request: string, user: FaceUser, options: { readonly ttlMs: number }): Promise<string>;
  /** For a client's certificate (DER) that TLS accepted: false once it is revoked or its authority is retired. */
  verifyClient?(certificate: Uint8Array): Promise<boolean>;
  /** A signed token (JWT, ES256) with `claims`, `iat`, `exp` and `jti`. */
  issueToken(
    claims: Readonly<Record<string, unknown>>,
    options: { readonly ttlMs: number },
  ): Promise<{ readonly token: string; readonly expiresMs: number }>;
  /** The claims of a token that this cluster signed and that is neither expired nor revoked; undefined for any other text. */
  verifyToken(token: string): Promise<Readonly<Record<string, unknown>> | undefined>;
  /** Public keys of tokens, as a JSON Web Key Set. The first one belongs to new tokens. */
  tokenKeys(): Promise<{ readonly keys: readonly Readonly<Record<string, unknown>>[] }>;
  /** Calls `listener` after a key changed or a credential was revoked, until the returned function is called. */
  onChange?(listener: () => void): () => void;
  /** The catalog revision of the latest change of the signing keys, or of the latest revocation for `user` (default: for anybody). 0 if there was none. */
  lastRevocation?(options: { readonly user?: string; readonly consistency: Consistency }): Promise<number>;
  /** What an operator should rotate after removing `node`; undefined if it never held the cluster's keys. Ask before the removal. */
  removalWarning?(node: NodeId): Promise<string | undefined>;
}

/** The dependencies of a served face. */
export interface ServedFaceContext {
  readonly node: FaceNode;
  /** The objects that all faces share. */
  readonly objects: ObjectCatalog;
  /** Keys and values of this face alone. */
  readonly keys: PrivateCatalog;
  /** A store of this face alone for the data of its clients, with leases and nested transactions. Apart from `keys`. */
  readonly space?: KeySpace;
  readonly nodes: ClusterNodes;
  readonly access: ClusterAccess;
  readonly agents: AgentAccess;
  /** Health, incidents, backups, addresses and volumes. Absent if the host offers none. */
  readonly overview?: ClusterOverview | undefined;
  readonly formats: FormatRegistry;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly metrics: Metrics;
  /** Absent if the node keeps no audit log. See {@link ServedFaceManifest.auditsRequests}. */
  readonly audit?: Auditor | undefined;
  /** The memory beyond which the face's thread is restarted. Absent if it runs in the node's own thread. */
  readonly memoryBytes?: number | undefined;
  /** Aborts when the node stops. */
  readonly signal: AbortSignal;
}

/** A running face. Disposing of it ends its servers and connections within a few seconds. */
export interface StartedFace extends AsyncDisposable {
  readonly endpoints: readonly FaceEndpoint[];
}

/**
 * An API over the cluster that listens on endpoints of its own, on any node.
 *
 * Beside {@link Face}, of which a cluster has exactly one, each node may serve as many of these as its settings name.
 */
export interface ServedFace {
  readonly manifest: ServedFaceManifest;
  /**
   * Listens, and resolves once requests are answered. A rejection, such as for a port in use, is shown in the node's status, and the start is
   * retried; it must leave nothing behind. Listens on loopback by default, and authenticates all users there too.
   */
  start(context: ServedFaceContext): Promise<StartedFace>;
}

/** The settings of one entry of `faces:`, without `package`. */
export type ServedFaceSettings = Readonly<Record<string, unknown>>;

/** The main export of a face package. `servedFace` throws `FABRIC_INVALID_VALUE` for invalid settings. */
export interface ServedFacePackage {
  servedFace(settings: ServedFaceSettings): ServedFace;
}
