import { join } from "node:path";
import { agentExtensions } from "../faces/extensions.ts";
import type { NodeConfig } from "../config/config.ts";
import {
  privateCatalog,
  type Address,
  type AgentAccess,
  type Catalog,
  type Clock,
  type ClusterNodes,
  type Formation,
  type Logger,
  type NodeId,
  type ObjectCatalog,
  type Random,
  type Transport,
} from "@revoada/fabric";
import { workloadKeys } from "@revoada/workload";
import {
  agentAccess,
  nodeAgent,
  processRuntime,
  serveAgentCalls,
  type AgentRequest,
  type NodeAgent,
  type NodeAgentOptions,
  type ProcessRuntime,
  type ServedAgentCalls,
} from "@revoada/workload/agent";
import { version } from "../version.ts";

const firstRetryMs = 250;
const lastRetryMs = 10_000;
/** A stop of the node waits no longer for the cluster to hear of it. */
const restartNoticeMs = 2_000;
/** What programs get to end by themselves when the node leaves its cluster. */
const leaveGraceMs = 10_000;

/** One way to run programs, as `status` shows it. */
export interface RuntimeReport {
  readonly name: string;
  readonly state: "running" | "starting";
  /** The version or mode. */
  readonly detail?: string;
  /** Why it does not run yet. */
  readonly error?: string;
}

export interface PodRunnerOptions {
  readonly node: { readonly id: NodeId; readonly name: string; readonly addresses: readonly Address[] };
  readonly processes: NodeConfig["processes"];
  readonly config?: NodeConfig;
  readonly nodes?: ClusterNodes;
  readonly faces?: NodeConfig["faces"];
  readonly issueToken?: NodeAgentOptions["issueToken"];
  /** The URL of this node's registry, which mirrors images. */
  readonly registryUrl?: () => Promise<string>;
  readonly formation: () => Formation;
  readonly transport: Transport;
  readonly catalog: Catalog;
  readonly objects: ObjectCatalog;
  /** The node's data directory. */
  readonly directory: string;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

/** Where the process runtime of a node keeps its files, below the node's data directory. */
export function processDirectory(dataDirectory: string): string {
  return join(dataDirectory, "pods", "processes");
}

/** The host of `host:port`, without the brackets of an IPv6 address. */
function hostOf(address: Address | undefined): string {
  if (address === undefined) return "127.0.0.1";
  return address.slice(0, address.lastIndexOf(":")).replace(/^\[|\]$/g, "");
}

/**
 * Faces authenticate and authorize their users. A node that may become a master vouches for them to others; one that was let in as a worker only does not, so that
 * who takes it over cannot run commands everywhere.
 */
function isVouchedFor(
  { from }: AgentRequest,
  { id, formation }: { readonly id: NodeId; readonly formation: Formation },
): boolean {
  if (from === id) return true;
  const record = formation.nodes.get(from);
  return record !== undefined && record.limitedTo === undefined;
}

/**
 * Runs the pods that are bound to this node, with the runtimes that its settings switch on. Without one, the node registers itself all the same, and says that it runs none.
 *
 * Disposing of it ends no program: they go on while the node restarts.
 */
export class PodRunner implements AsyncDisposable {
  readonly #options: PodRunnerOptions;
  readonly #abort = new AbortController();
  readonly #starting: Promise<void>;
  /** The agents of all nodes. */
  readonly agents: AgentAccess;
  #runtime: ProcessRuntime | undefined;
  #agent: NodeAgent | undefined;
  #calls: ServedAgentCalls | undefined;
  #error: string | undefined;

  constructor(options: PodRunnerOptions) {
    this.#options = options;
    this.agents = agentAccess({ transport: options.transport, local: () => this.#calls, clock: options.clock });
    this.#starting = this.#start();
  }

  reports(): readonly RuntimeReport[] {
    const { processes = "off" } = this.#options;
    if (processes === "off") return [];
    const state = this.#runtime === undefined ? "starting" : "running";
    return [{ name: "process", state, ...(this.#error === undefined ? {} : { error: this.#error }) }];
  }

  /** Gives programs that must not run twice the time of a restart, before they count as lost. */
  async prepareRestart(): Promise<void> {
    if (this.#runtime === undefined || this.#agent === undefined) return;
    const noticed = this.#agent.prepareRestart().catch((error: unknown) =>
      this.#options.logger.warn("the session of this node was not extended for its restart", {
        error: String(error),
      }),
    );
    await Promise.race([noticed, this.#pause(restartNoticeMs)]);
  }

  /** Ends every program: the node has left its cluster. */
  async endPrograms(): Promise<void> {
    this.#abort.abort();
    await this.#starting;
    await this.#agent?.[Symbol.asyncDispose]();
    try {
      await this.#runtime?.shutdown({ graceMs: leaveGraceMs });
    } catch (error) {
      this.#options.logger.error("programs of this node may still run", { error: String(error) });
    }
  }

  async #start(): Promise<void> {
    const { node, catalog, objects, directory, clock, logger, transport, formation } = this.#options;
    const address = hostOf(node.addresses[0]);
    const runtime = await this.#openRuntime(address);
    if (this.#abort.signal.aborted) return;
    this.#agent = nodeAgent({
      ...agentExtensions({
        faces: this.#options.config?.faces ?? this.#options.faces,
        directory,
        processes: this.#options.processes,
      }),
      issueToken: this.#options.issueToken,
      node: { id: node.id, name: node.name, address },
      objects,
      runtimes: runtime === undefined ? [] : [runtime],
      directory: join(directory, "pods", "volumes"),
      session: { keys: privateCatalog(catalog, workloadKeys), leases: catalog.leases },
      nodeInfo: { kubeletVersion: `revoada-${version}` },
      clock,
      logger,
    });
    this.#calls = serveAgentCalls({
      agent: this.#agent,
      authorize: async (request) => isVouchedFor(request, { id: node.id, formation: formation() }),
      ...{ transport, clock, logger },
    });
  }

  /** Tries until the supervisor answers: pods of this node wait for it. */
  async #openRuntime(address: string): Promise<ProcessRuntime | undefined> {
    const { processes = "off", directory, clock, random, logger } = this.#options;
    if (processes === "off") return undefined;
    // Who runs as the node's user finds commands as that user does.
    const isOwnUser = processes === "own-user";
    const options = {
      directory: processDirectory(directory),
      users: { allowNodeUser: isOwnUser },
      ...(isOwnUser && process.env["PATH"] !== undefined ? { searchPath: process.env["PATH"] } : {}),
      ...{ address, clock, random },
    };
    for (let pauseMs = firstRetryMs; !this.#abort.signal.aborted; pauseMs = Math.min(2 * pauseMs, lastRetryMs)) {
      try {
        this.#runtime = await processRuntime(options);
        this.#error = undefined;
        return this.#runtime;
      } catch (error) {
        this.#error = error instanceof Error ? error.message : String(error);
        logger.warn("processes cannot be run yet", { error: this.#error, retryMs: pauseMs });
        await this.#pause(pauseMs);
      }
    }
    return undefined;
  }

  #pause(delayMs: number): Promise<void> {
    return new Promise((resolve) => {
      const cancel = this.#options.clock.schedule(delayMs, resolve);
      this.#abort.signal.addEventListener("abort", () => (cancel(), resolve()), { once: true });
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#abort.abort();
    await this.#starting;
    await this.#calls?.[Symbol.asyncDispose]();
    await this.#agent?.[Symbol.asyncDispose]();
    await this.#runtime?.[Symbol.asyncDispose]();
  }
}
