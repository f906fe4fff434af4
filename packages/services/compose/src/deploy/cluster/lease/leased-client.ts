import { randomUUID } from "node:crypto";
import type { IncomingMessage } from "node:http";
import { hostname, userInfo } from "node:os";
import { FabricError, isFabricError } from "@revoada/fabric";
import { ignore, unlessCode, whenAborted } from "@revoada/utils";
import {
  fenceParameter,
  HeldLease,
  type LeaseStore,
  type Operation,
  takeLease,
  type Turn,
} from "@revoada/workload/internal/objects";
import type { Caller } from "../../api/caller.ts";
import type { ApiCall, ClusterClient, CommandStream, RemoteCommand } from "../../api/client.ts";
import type { ProjectApi } from "../../api/project-api.ts";
import { apiLeases } from "./api-leases.ts";

/** The objects with random names that an operation makes for its own use. */
const helperName = /^(revoada-[a-z]+|take|rollback)-[\da-f]{10}$/;

function loginOf({ environment: { SUDO_USER, USER } }: Caller): string {
  try {
    return SUDO_USER || USER || userInfo().username;
  } catch {
    // The user of a container may have no name.
    return String(process.getuid?.());
  }
}

/** A client whose writes and commands take effect only while its operation has the project's lease. The API checks that in each commit. */
export class LeasedClient implements ClusterClient {
  readonly origin: string;
  /** Of the operation. */
  readonly id: string = randomUUID();
  /** Aborts with `COMPOSE_TAKEN_OVER`. */
  readonly signal: AbortSignal;
  readonly #api: ProjectApi;
  readonly #what: string;
  readonly #turn: Turn;
  readonly #store: LeaseStore;
  readonly #lost = new AbortController();
  /** The paths of its helpers. It may delete them also without the lease. */
  readonly #helpers = new Set<string>();
  #held: HeldLease | undefined;
  #lateTaking: Promise<void> | undefined;
  #hasDeletedNamespace = false;

  constructor(api: ProjectApi, what: string, turn: Turn) {
    this.origin = api.client.origin;
    this.signal = this.#lost.signal;
    this.#api = api;
    this.#what = what;
    this.#turn = turn;
    this.#store = apiLeases(api.client, api.namespace);
  }

  /**
   * Takes the lease, and resolves with the operation that it has displaced, if any. Rejects with `COMPOSE_BUSY`.
   *
   * A project without a namespace has no place for a lease. It is then taken before the first write into the new namespace.
   */
  async take(): Promise<Operation | undefined> {
    const who = `${loginOf(this.#api.caller)}@${hostname()}`;
    const taken = await takeLease(this.#store, { id: this.id, what: this.#what, who }, this.#turn).catch(
      unlessCode("FACE_RESOURCE_NOT_FOUND"),
    );
    if (taken === undefined) return undefined;
    const held = new HeldLease(this.#store, taken.lease);
    this.#held = held;
    whenAborted(held.signal, () => this.#hasDeletedNamespace || this.#lost.abort(held.signal.reason));
    return taken.displaced;
  }

  /** Gives the lease up. Resolves with false if the cluster has not confirmed that, so that it has to expire. */
  async release(): Promise<boolean> {
    return this.#held?.release() ?? true;
  }

  async call<T>(path: string, call: ApiCall): Promise<T> {
    const { client, namespace } = this.#api;
    const { method, query, signal } = call;
    const isCleanup = method === "DELETE" && this.#helpers.has(path);
    if (method === undefined || query?.["dryRun"] !== undefined || isCleanup) return client.call(path, call);
    const isNamespace = path === this.#api.pathOf("Namespace", namespace);
    const createsNamespace = isNamespace && method !== "DELETE";
    if (this.#held === undefined && !createsNamespace) this.#lateTaking ??= this.#takeLate();
    await this.#lateTaking;
    this.#noteHelper(path, call);
    const answer = await this.#fenced(signal, (fence) =>
      client.call<T>(path, { ...call, query: { ...query, ...fence } }),
    );
    // The lease goes with its namespace.
    this.#hasDeletedNamespace ||= isNamespace && method === "DELETE";
    return answer;
  }

  open(path: string, call: ApiCall): Promise<IncomingMessage> {
    return this.#api.client.open(path, call);
  }

  exec(podPath: string, command: RemoteCommand, signal: AbortSignal): Promise<CommandStream> {
    return this.#fenced(signal, (query) => this.#api.client.exec(podPath, { ...command, query }, signal));
  }

  /** All that the operation has read so far is of a project that did not exist. */
  async #takeLate(): Promise<void> {
    const api = this.#api;
    await this.take();
    if (this.#held === undefined || (await api.listOwn("ConfigMap", "PersistentVolumeClaim")).length === 0) return;
    const message = `another command has created the project ${api.namespace} meanwhile. Repeat this one`;
    throw new FabricError("COMPOSE_BUSY", message, { retryable: true });
  }

  #noteHelper(path: string, { method, body }: ApiCall): void {
    const { name = "" } = (body as { readonly metadata?: { readonly name?: string } } | undefined)?.metadata ?? {};
    if (helperName.test(name)) this.#helpers.add(method === "POST" ? `${path}/${name}` : path);
  }

  async #fenced<T>(signal: AbortSignal, send: (fence: Readonly<Record<string, string>>) => Promise<T>): Promise<T> {
    // The API of 0.6.0 ignores the fence.
    this.signal.throwIfAborted();
    const held = this.#held;
    try {
      return await send(held === undefined ? {} : { [fenceParameter]: `${this.#api.namespace}/${this.id}` });
    } catch (error) {
      if (isFabricError(error, "FACE_CONFLICT")) await held?.confirm(signal).catch(ignore("a loss aborts the signal"));
      this.signal.throwIfAborted();
      throw error;
    }
  }
}
