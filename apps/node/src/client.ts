import type { NodeStatus } from "@revoada/builtin-services/internal/client";
import { incidentEvidence, listIncidents, status } from "@revoada/builtin-services/internal/methods";
import { type ControlClient, controlClient } from "@revoada/control/client";
import {
  FabricError,
  isFabricError,
  type AgentStream,
  type ApprovalStatement,
  type Attestor,
  type FabricStrategy,
  type Face,
  type Incident,
  type OperatorSignature,
} from "@revoada/fabric";
import type { DroppedShift, WaitingShift } from "@revoada/formation/internal";
import {
  type ArchiveReport,
  type ChainReport,
  type DeclarationReport,
  defaultMembershipTimeoutMs,
  type ExplainReport,
  findSocket,
  type FormationReport,
  type HealthReport,
  type NodeIdentity,
  type OperatorReport,
  type PendingReport,
  type ProgressReport,
  type ShiftReport,
  type SwitchReport,
  type TokenLine,
} from "@revoada/host/internal/client";
import * as methods from "@revoada/host/internal/methods";
import type { PodOrder } from "@revoada/pod-host/internal/client";
import type { Command } from "@revoada/service-kit";
import { reloadSettings } from "./daemon/methods.ts";
import type { ReloadReport } from "./daemon/reload.ts";
import { NodeUnreachableError } from "./errors.ts";

const connectTimeoutMs = 5_000;
/** Default timeout of a call. */
const callTimeoutMs = 30_000;
/** A node that leaves waits for the others first. */
const leaveMarginMs = 15_000;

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
  kubeconfig(options?: Partial<methods.UserOrder>): Promise<string>;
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
  const ask = <Input, Result, Parsed>(
    command: Command<Input, Result, Parsed>,
    input: NoInfer<Input>,
    timeoutMs: number = callTimeoutMs,
  ): Promise<Result> => command.call(client, input, { ...interruptible, timeoutMs });
  const read = <Result>(command: Command<void, Result>): Promise<Result> => ask(command, undefined);
  return {
    face: client,
    control: client,
    status: () => read(status),
    health: () => read(methods.health),
    formation: () => read(methods.formation),
    incidents: () => read(listIncidents),
    incidentEvidence: (id) => ask(incidentEvidence, id),
    identity: () => read(methods.identity),
    stateHash: () => read(methods.stateHash),
    chainShow: () => read(methods.showChain),
    explain: (node) => ask(methods.explainNode, { node }),
    chainExport: async (options = {}) =>
      Buffer.concat(await Array.fromAsync(methods.exportChain.stream(client, options, interruptible))),
    createToken: async ({ ttlMs, uses, label, role, fullRights } = {}) =>
      (await ask(methods.createToken, { ttlMs, uses, label, role, fullRights })).token,
    kubeconfig: async (options = {}) => (await ask(methods.kubeconfig, options)).kubeconfig,
    tokens: async () => (await read(methods.listTokens)).tokens,
    revokeToken: (id) => ask(methods.revokeToken, { id }),
    propose: (order) => ask(methods.proposeShift, order),
    switchTo: (wanted) => ask(methods.switchDeclaration, wanted),
    progress: (after) => ask(methods.switchProgress, { after }),
    declaration: () => read(methods.declaration),
    reload: () => read(reloadSettings),
    pending: async () => readPending(await read(methods.pendingOrders)),
    async approve(statement, { operator, signature }): Promise<number> {
      const bytes = (await approvalCodec()).encodeApproval(statement);
      return (await ask(methods.approve, { statement: bytes, operator, signature })).generation;
    },
    async cosign(cosignature): Promise<undefined> {
      await ask(methods.cosign, { cosignature });
    },
    archive: (order) => ask(methods.archiveChain, order),
    operators: () => read(methods.listOperators),
    async orderKey(verb, key): Promise<void> {
      await ask(methods.orderOperatorKey, { verb, key });
    },
    removeNode: (node, { timeoutMs = defaultMembershipTimeoutMs } = {}) =>
      ask(methods.removeNode, { node, timeoutMs }, timeoutMs + leaveMarginMs),
    restrictNodes: (nodes) => ask(methods.restrictNodes, { nodes }),
    rotateKey: ({ timeoutMs = defaultMembershipTimeoutMs } = {}) =>
      ask(methods.rotateKey, { timeoutMs }, timeoutMs + leaveMarginMs),
    async leave({ timeoutMs = defaultMembershipTimeoutMs } = {}): Promise<void> {
      await ask(methods.leave, { timeoutMs }, timeoutMs + leaveMarginMs);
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
  const id: unknown = (await items.next()).value;
  if (typeof id !== "string") throw new FabricError("CONTROL_CLOSED", "the daemon has ended the stream");
  return {
    async send({ channel, bytes }): Promise<void> {
      await podSend.call(client, { id, channel, bytes }, options);
    },
    async *receive() {
      for (let item = await items.next(); item.done !== true; item = await items.next())
        if (typeof item.value !== "string") yield item.value;
    },
    async [Symbol.asyncDispose](): Promise<void> {
      await items.return?.();
    },
  };
}
