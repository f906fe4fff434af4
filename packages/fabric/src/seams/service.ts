import type { AuditEvent } from "./audit.ts";
import type { Catalog } from "./catalog.ts";
import type { Duty } from "./duty.ts";
import type { PlainValue } from "./format-adapter.ts";
import type { ServiceHost } from "./service-host.ts";
import type { ServiceOffer } from "./service-key.ts";

/**
 * Something that runs on one node for as long as the node does. One value may serve several nodes and starts. `Needs` is the part of the node that
 * it uses.
 */
export interface NodeService<Needs = ServiceHost> {
  /** Unique on a node. It labels the service's line in `status`. */
  readonly name: string;
  /** If true, a failure of `create` or `start` does not fail the node's start: the node runs without the service, and fails `health`. */
  readonly isOptional?: boolean;
  /** Called at each start, before the node has a cluster. Loads code and acquires nothing. */
  create(): ServiceInstance<Needs> | Promise<ServiceInstance<Needs>>;
}

/** A service during one run of one node. Services start in the order of their list, and stop in the reverse order. */
export interface ServiceInstance<Needs = ServiceHost> {
  /**
   * Called once the member runs. The result is disposed of when the node stops.
   *
   * The node waits for it, for at most a minute, before it starts the next service and opens its control socket. There may be no quorum yet, so leave
   * what needs the catalog to a task that `host.signal` ends.
   */
  readonly start: (host: Needs) => AsyncDisposable | void | Promise<AsyncDisposable | void>;
  /** APIs for other services and for the program that created the node. Only one service of a node may offer each key. */
  readonly offers?: readonly ServiceOffer[];
  /** Methods of the node's control socket. */
  readonly methods?: readonly ServiceMethod<Needs>[];
  /** Work that it adds for the masters. It begins once the service has started. */
  readonly duties?: readonly Duty[];
  /** Its line in `status`, if it has one now. Answers from memory. */
  status?(host: Needs): ServiceStatus | undefined;
  /** What is wrong now. Called for each `health`, `status` and scrape, so it answers from memory. */
  problems?(host: Needs): readonly ServiceProblem[];
  /** Called before the node asks to leave its cluster. A rejection refuses the leave. A function that it returns undoes the step if the leave fails. */
  beforeLeave?(): Promise<(() => void) | void>;
  /** Called while all services still run, before the node hands its leadership over and stops. A rejection is logged. */
  beforeStop?(reason: StopReason): Promise<void>;
  /**
   * Removes what the service has set up on the machine, except users' data. Called once, when the node has left its cluster, or was removed or
   * discarded. The service may still run, or may have been disposed of. A rejection is logged.
   */
  afterLeave?(): Promise<void>;
  /** How long the node waits for each of the three steps above. Default: 30 s. `Infinity` is for steps with deadlines of their own. */
  readonly stepTimeoutMs?: number;
  /** Wraps the catalog of this node's replica (`local`), or the one that works without a replica too (`shared`). */
  wrapCatalog?<T extends Catalog>(catalog: T, which: "local" | "shared"): T;
  /** The size that a stored value stands for, if its wrapper keeps the data elsewhere. It counts towards the bound of history. */
  valueBytes?(value: Uint8Array): number;
}

/** After `stopped` and `rotated` the node is expected back. `left` includes a node that was removed or discarded. */
export type StopReason = "stopped" | "rotated" | "left" | "failed";

/** A service's line in `status`. */
export interface ServiceStatus {
  /** A few words, such as `2 of 3 on`. */
  readonly summary: string;
  /** For scripts: shown by `revoada status -o json`. */
  readonly details?: PlainValue;
}

/** Something that a person should know or repair. */
export interface ServiceProblem {
  /** One of a few fixed words, such as `backup`. It labels the line of `health`, and the metric `revoada_health_problems`. */
  readonly subject: string;
  /** One short sentence that stands alone, then the command that helps. */
  readonly message: string;
  /** True makes `revoada health` exit with 1. `/healthz` only names it, or load balancers would drop all nodes at once. */
  readonly failsHealth: boolean;
}

/**
 * A method of the control socket, which only the node's administrators reach. It gives one answer, or a stream of them. Answers are plain data; fields
 * that are undefined are left out. The caller sees the code and message of a `FabricError`, and other errors only in the node's log.
 */
export type ServiceMethod<Needs = ServiceHost> = {
  /** 1 to 63 letters, digits, dots and dashes, such as `lamps.switch`. */
  readonly name: string;
  /** One line for users. `revoada call` lists and calls the methods that have one. */
  readonly summary?: string;
  /** What the audit log records beside the name and the outcome. Default: nothing more. */
  readonly audit?: MethodAudit;
} & (
  | { answer(parameters: PlainValue, call: ServiceCall<Needs>): unknown }
  | { stream(parameters: PlainValue, call: ServiceCall<Needs>): AsyncIterable<unknown> }
);

/** One call of a {@link ServiceMethod}. */
export interface ServiceCall<Needs = ServiceHost> {
  readonly host: Needs;
  /** Aborts when the caller gives up. */
  readonly signal: AbortSignal;
}

/** What a record says about a call. It must hold no secret. */
export type AuditFacts = Partial<Pick<AuditEvent, "verb" | "resource" | "revision" | "bytes">>;

/** Picks the facts of a call for the audit log. The parameters have not been validated; `auditFields` of `@revoada/fabric/util` reads them safely. */
export interface MethodAudit {
  readonly input?: (parameters: unknown) => AuditFacts;
  /** Gets the answer, or the last item of a stream. */
  readonly result?: (result: unknown) => AuditFacts;
  /** Records a stream at its first item, because it may never end. */
  readonly isEndless?: boolean;
  /** True for a call that needs no record, such as a part of one that has a record already. */
  readonly skips?: (parameters: unknown) => boolean;
}

/** What a package exports as `./service`, so that the daemon's setting `services` can name it. */
export interface ServiceModule {
  /** Gets the entry's settings: texts from a flag, or any values from a file. Throws if one is unknown or invalid. */
  nodeService(settings: Readonly<Record<string, unknown>>): NodeService | Promise<NodeService>;
}
