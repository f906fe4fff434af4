import type { NodeStatus } from "@revoada/builtin-services/internal/client";
import { type ControlClient, controlClient } from "@revoada/control/client";
import {
  isFabricError,
  type AgentFrame,
  type AgentStream,
  type ApprovalStatement,
  type Attestor,
  type FabricStrategy,
  type Face,
  type Incident,
  type OperatorSignature,
  type PlainValue,
} from "@revoada/fabric";
import type { DroppedShift, WaitingShift } from "@revoada/formation/internal";
import {
  type ArchiveReport,
  type ChainReport,
  type DeclarationReport,
  type ExplainReport,
  findSocket,
  type FormationReport,
  type HealthReport,
  type OperatorReport,
  type PendingReport,
  type ProgressReport,
  type ShiftReport,
  type SwitchReport,
  type TokenLine,
  type UserOrder,
} from "@revoada/host/internal/client";
import type { PodOrder } from "@revoada/pod-host/internal/client";
import { toPlain } from "@revoada/utils";
import type { ReloadReport } from "./daemon/reload.ts";
import { NodeUnreachableError } from "./errors.ts";

const connectTimeoutMs = 5_000;
/** Default timeout of a call. */
const callTimeoutMs = 30_000;
/** A node that leaves waits for the others first. */
const leaveMarginMs = 15_000;
const defaultLeaveTimeoutMs = 60_000;

/** A node's identity. */
export interface NodeIdentity {
  readonly node: string;
  readonly cluster: string;
  readonly declaration: string;
  readonly storeId: string;
  readonly generation: number;
  readonly dataDir: string;
}

/** A client of a daemon's control socket. Calls reject with the daemon's error codes. */
export interface NodeClient extends AsyncDisposable {
  /** The verbs of the cluster's face. */
  readonly face: Pick<Face, "apply" | "get" | "list" | "delete" | "watch" | "snapshot" | "restore" | "leases">;
  /** Raw calls of the control socket. */
  readonly control: Pick<ControlClient, "call" | "stream">;
  status(): Promise<NodeStatus>;
  health(): Promise<HealthReport>;
  formation(): Promise<FormationReport>;
  /** The newest first. */
  incidents(): Promise<readonly Incident[]>;
  /** For `verifyIncident` of `@revoada/attest-blake3`. Null if there is no such incident. */
  incidentEvidence(id: string): Promise<Uint8Array | null>;
  identity(): Promise<NodeIdentity>;
  /** The hash of the replicated state and the index that it is of. */
  stateHash(): Promise<{ readonly appliedIndex: number; readonly hash: string }>;
  chainShow(): Promise<ChainReport>;
  /** The shifts of a node, given by id or id prefix, and their reasons. */
  explain(node: string): Promise<ExplainReport>;
  /**
   * The chain as a file that verifies offline. With `signed` it is an export in CBOR under the node's signature, of the whole or of the blocks `from` to
   * `to`.
   */
  chainExport(options?: {
    readonly signed?: boolean;
    readonly from?: number;
    readonly to?: number;
  }): Promise<Uint8Array>;
  createToken(options?: {
    readonly ttlMs?: number;
    readonly uses?: number;
    readonly label?: string;
    /** The highest role that a joining node may get. Default: `master`. */
    readonly role?: string;
    /** With the role `worker` or `observer`: the node is not restricted to what its own pods need. */
    readonly fullRights?: boolean;
  }): Promise<string>;
  /**
   * A kubeconfig with a new token, by default for an administrator. Rejects with `FACE_NO_KUBERNETES` if no node serves
   * that API, after waiting up to ten seconds for this node's to start.
   */
  kubeconfig(options?: Partial<UserOrder>): Promise<string>;
  /** The join tokens that the cluster keeps, without their secrets. */
  tokens(): Promise<readonly TokenLine[]>;
  /** Revokes a token, given by id or unique id prefix. */
  revokeToken(id: string): Promise<{ readonly revoked: string }>;
  /** Asks for a shift of one node, or, with `dryRun`, what it would be. */
  propose(order: {
    readonly verb: string;
    readonly node: string;
    readonly role?: string;
    readonly dryRun?: boolean;
  }): Promise<ShiftReport>;
  /** Asks for another declaration, or, with `dryRun`, whether it would be committed. */
  switchTo(wanted: {
    readonly topology?: string;
    readonly minNodes?: number;
    readonly strategy?: FabricStrategy;
    readonly withinMs?: number;
    readonly dryRun?: boolean;
  }): Promise<SwitchReport>;
  /** The shifts above a generation, and whether a switch is still under way. */
  progress(after: number): Promise<ProgressReport>;
  /** The declaration that is active on this node. */
  declaration(): Promise<DeclarationReport>;
  /** Reloads the daemon's settings. Invalid settings are rejected and change nothing. */
  reload(): Promise<ReloadReport>;
  /** Orders that await an operator's approval. Rejects with `CLUSTER_NO_OPERATORS`. */
  pending(): Promise<{
    readonly cluster: string;
    readonly waiting: readonly WaitingShift[];
    readonly dropped: readonly DroppedShift[];
  }>;
  /** Commits an approved shift and returns the new generation. */
  approve(statement: ApprovalStatement, approval: OperatorSignature): Promise<number>;
  /** Commits an operator's signature under a sealed head, as canonical bytes. */
  cosign(cosignature: Uint8Array): Promise<undefined>;
  /** Archives the next segment of the sealed chain and drops its blocks. `dryRun` only reports it. */
  archive(order: { readonly to?: string; readonly keep?: number; readonly dryRun?: boolean }): Promise<ArchiveReport>;
  /** The enrolled operator keys and the height up to which they have signed the chain. */
  operators(): Promise<OperatorReport>;
  /** Queues the enrolment or revocation of an operator key, then rejects with `CLUSTER_AWAITS_OPERATOR`. */
  orderKey(verb: "enrol" | "revoke", key: string): Promise<void>;
  /** Permanently removes a node, given by id or unique id prefix. */
  removeNode(
    node: string,
    options?: { readonly timeoutMs?: number },
  ): Promise<{ readonly removed: string; readonly mayStillRun?: boolean }>;
  /** Withdraws the full rights of nodes that joined with a worker or observer token. Resolves with their names. */
  restrictNodes(nodes: readonly string[] | "all"): Promise<{ readonly restricted: readonly string[] }>;
  /** Resolves once the node's next key is committed. The daemon then restarts with it. */
  rotateKey(options?: { readonly timeoutMs?: number }): Promise<{ readonly from: string; readonly to: string }>;
  /** Reads the logs of a pod or runs a command in it, on whatever node it is. Rejects as `AgentAccess` does. */
  openPod(order: PodOrder): Promise<AgentStream>;
  /** Resolves once the node has left the cluster. The daemon then stops. */
  leave(options?: { readonly timeoutMs?: number }): Promise<void>;
}

/**
 * Connects to the daemon of a data directory. Rejects with `NODE_UNREACHABLE` where none answers.
 *
 * @example
 * ```ts
 * const node = await connectNode("./revoada-data");
 * const { consensus } = await node.status();
 * ```
 */
export async function connectNode(
  directory: string,
  options: { readonly signal?: AbortSignal } = {},
): Promise<NodeClient> {
  const path = await findSocket(directory);
  const deadline = AbortSignal.timeout(connectTimeoutMs);
  const signal = options.signal === undefined ? deadline : AbortSignal.any([options.signal, deadline]);
  try {
    return wrap(await controlClient(path, { signal, timeoutMs: callTimeoutMs }), options.signal);
  } catch (error) {
    if (deadline.aborted && options.signal?.aborted !== true)
      throw new NodeUnreachableError(directory, `no answer within ${connectTimeoutMs} ms`, error);
    if (isFabricError(error, "CONTROL_UNREACHABLE"))
      throw new NodeUnreachableError(directory, whyUnreachable(error), error);
    throw error;
  }
}

/** True if a connection failed because the daemon is another user's. */
export function isAccessDenied(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  const { code } = error as NodeJS.ErrnoException;
  return code === "EACCES" || code === "EPERM" || isAccessDenied(error.cause);
}

function whyUnreachable(error: Error): string {
  return isAccessDenied(error)
    ? "permission denied, the directory belongs to another user"
    : "is revoada up running? If it has exited, the end of its log says why";
}

/** Loaded on first use, since few commands need it. */
async function approvalCodec(): Promise<Attestor> {
  return (await import("./operator/keys.ts")).unsignedAttestor();
}

async function readPending({ cluster, waiting, dropped }: PendingReport): ReturnType<NodeClient["pending"]> {
  const codec = await approvalCodec();
  const read = <Line extends { readonly statement: Uint8Array }>({ statement, ...line }: Line) => ({
    ...line,
    statement: codec.readApproval(statement),
  });
  return { cluster, waiting: waiting.map(read), dropped: dropped.map(read) };
}

function wrap(client: ControlClient, signal: AbortSignal | undefined): NodeClient {
  const interruptible = signal === undefined ? {} : { signal };
  // Responses are not validated: the socket is private, and both ends are the same program.
  const ask = async <T>(method: string, parameters: PlainValue = null, timeoutMs: number = callTimeoutMs): Promise<T> =>
    (await client.call(method, parameters, { ...interruptible, timeoutMs })) as T;
  return {
    face: client,
    control: client,
    status: () => ask("status"),
    health: () => ask("health"),
    formation: () => ask("formation"),
    incidents: () => ask("incident.list"),
    incidentEvidence: (id) => ask("incident.evidence", id),
    identity: () => ask("identity"),
    stateHash: () => ask("stateHash"),
    chainShow: () => ask("chain.show"),
    explain: (node) => ask("formation.explain", { node }),
    async chainExport(options = {}): Promise<Uint8Array> {
      const pieces: Uint8Array[] = [];
      const stream = client.stream("chain.export", { ...options }, interruptible);
      for await (const piece of stream) pieces.push(piece as Uint8Array);
      return Buffer.concat(pieces);
    },
    async createToken({ ttlMs, uses, label, role, fullRights } = {}): Promise<string> {
      const parameters = toPlain({ ttlMs, uses, label, role, fullRights });
      const { token } = await ask<{ token: string }>("token.create", parameters);
      return token;
    },
    kubeconfig: async (options = {}) =>
      (await ask<{ readonly kubeconfig: string }>("kubeconfig", toPlain(options))).kubeconfig,
    tokens: async () => (await ask<{ readonly tokens: readonly TokenLine[] }>("token.list")).tokens,
    revokeToken: (id) => ask("token.revoke", { id }),
    propose: (order) => ask("formation.propose", { ...order }),
    switchTo: (wanted) => ask("formation.switch", toPlain(wanted)),
    progress: (after) => ask("formation.progress", { after }),
    declaration: () => ask("declaration"),
    reload: () => ask("reload"),
    pending: async () => readPending(await ask<PendingReport>("chain.pending")),
    async approve(statement, { operator, signature }): Promise<number> {
      const bytes = (await approvalCodec()).encodeApproval(statement);
      const answer = await ask<{ readonly generation: number }>("chain.approve", {
        statement: bytes,
        operator,
        signature,
      });
      return answer.generation;
    },
    async cosign(cosignature): Promise<undefined> {
      await ask("chain.cosign", { cosignature });
    },
    archive: (order) => ask("chain.archive", { ...order }),
    operators: () => ask("operator.list"),
    async orderKey(verb, key): Promise<void> {
      await ask("operator.order", { verb, key });
    },
    removeNode: (id, { timeoutMs = defaultLeaveTimeoutMs } = {}) =>
      ask("node.remove", { node: id, timeoutMs }, timeoutMs + leaveMarginMs),
    restrictNodes: (nodes) => ask("node.restrict", toPlain({ nodes })),
    rotateKey: ({ timeoutMs = defaultLeaveTimeoutMs } = {}) =>
      ask("key.rotate", { timeoutMs }, timeoutMs + leaveMarginMs),
    async leave({ timeoutMs = defaultLeaveTimeoutMs } = {}): Promise<void> {
      await ask("leave", { timeoutMs }, timeoutMs + leaveMarginMs);
    },
    openPod: (order) => openPod(client, order, interruptible),
    [Symbol.asyncDispose]: () => client[Symbol.asyncDispose](),
  };
}

async function openPod(
  client: ControlClient,
  order: PodOrder,
  options: { readonly signal?: AbortSignal },
): Promise<AgentStream> {
  const { podOpen, podSend } = await import("@revoada/pod-host/internal/client");
  const items = podOpen.stream(client, order, options)[Symbol.asyncIterator]();
  const id = (await items.next()).value as string;
  return {
    async send({ channel, bytes }): Promise<void> {
      await podSend.call(client, { id, channel, bytes }, options);
    },
    async *receive() {
      for (let item = await items.next(); item.done !== true; item = await items.next()) yield item.value as AgentFrame;
    },
    async [Symbol.asyncDispose](): Promise<void> {
      await items.return?.();
    },
  };
}
