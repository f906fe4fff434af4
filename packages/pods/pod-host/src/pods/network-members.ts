import { DnsClients, type DnsClientsOptions, type Service } from "@revoada/pod-network";
import { Notifier, type TaskContext, TaskFailures } from "@revoada/utils";
import {
  identityOfPod,
  isPodFinished,
  networkLabelPrefix,
  type PodIdentity,
  policyViewRanges,
  sharedNetworkLabelPrefix,
} from "@revoada/workload/internal/objects";
import { Mirror } from "../policies/mirror.ts";
import { type NodePoliciesOptions, viewOfNode } from "../policies/node-policies.ts";

/** How long the pod network waits for the first list of pods. */
const firstListMs = 2_000;

export interface NetworkMembersOptions
  extends
    TaskContext,
    Omit<DnsClientsOptions, "pods" | "otherAddresses">,
    Pick<NodePoliciesOptions, "catalog" | "isWorker" | "localPods"> {}

function isOnNetwork(labels: object = {}): boolean {
  return Object.keys(labels).some(
    (key) => key.startsWith(networkLabelPrefix) || key.startsWith(sharedNetworkLabelPrefix),
  );
}

/** Keeps only the address of a pod that is on no network. */
function parseMember(text: string): PodIdentity | string {
  const pod = JSON.parse(text) as PodIdentity;
  return isOnNetwork(pod.labels) ? pod : pod.address;
}

/** Follows the pods that are on a network of Compose, for cluster DNS. Abort the signal before disposing of it. */
export class NetworkMembers implements AsyncDisposable {
  readonly clients: DnsClients;
  readonly #options: NetworkMembersOptions;
  readonly #failures: TaskFailures;
  /** All pods of the cluster, while a Service has names for some of them. */
  #watch: { readonly pods: Mirror<PodIdentity | string>; readonly stop: AbortController } | undefined;
  #serving: Promise<void> | undefined;

  constructor(options: NetworkMembersOptions) {
    this.#options = options;
    this.#failures = new TaskFailures("failed to serve DNS at 127.0.0.11 in a pod", options);
    this.clients = new DnsClients({
      ...options,
      pods: () => this.#members(),
      policies: () => (this.#watch === undefined && this.#members().length === 0 ? [] : options.policies?.()),
      otherAddresses: () => this.#otherAddresses(),
    });
  }

  /** Resolves once the DNS server can tell who asks. Running pods get 127.0.0.11 in the background, as those of an earlier release lack it. */
  async sync(services: readonly Service[]): Promise<void> {
    if (services.some(({ scopes }) => scopes !== undefined)) await this.#startWatch();
    else this.#stopWatch();
    this.clients.invalidate();
    const uids = this.#localUids();
    if (uids.some((uid) => !this.clients.isAttached(uid))) await this.clients.readBridge();
    this.#serving ??= this.#serveAll(uids).finally(() => (this.#serving = undefined));
  }

  /** Prepares a sandbox before its containers start. Most programs do without 127.0.0.11, so a failure of that holds up no pod. */
  async admit(uid: string): Promise<void> {
    const uids = this.#localUids();
    if (uids.length > 0) await this.clients.readBridge();
    else this.clients.invalidate();
    if (uids.includes(uid)) await this.#serve(uid);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#serving;
  }

  /** The agent knows its pods before the watch does. */
  #members(): readonly PodIdentity[] {
    const local = this.#options.localPods().filter((pod) => isOnNetwork(pod.metadata.labels) && !isPodFinished(pod));
    const stored = this.#watch?.pods.items()?.filter((pod) => typeof pod !== "string") ?? [];
    return [...local.map(identityOfPod), ...stored].filter(({ usesNodeAddress }) => !usesNodeAddress);
  }

  #otherAddresses(): Pick<ReadonlySet<string>, "has"> | undefined {
    // Without the watch, the pods of other nodes cannot be told apart, and none of them has a name.
    if (this.#watch === undefined) return { has: () => true };
    const pods = this.#watch.pods.items();
    return pods && { has: (address) => pods.includes(address) };
  }

  #localUids(): readonly string[] {
    const local = this.#members().filter(({ node }) => node === this.#options.node.name);
    return [...new Set(local.map(({ uid }) => uid))];
  }

  async #serveAll(uids: readonly string[]): Promise<void> {
    let isComplete = true;
    for (const uid of uids) if (!this.#options.signal.aborted && !(await this.#serve(uid))) isComplete = false;
    if (isComplete) this.#failures.clear();
  }

  async #serve(uid: string): Promise<boolean> {
    try {
      await this.clients.serveLoopback(uid);
      return true;
    } catch (error) {
      this.#failures.record(error);
      return false;
    }
  }

  /** Waits for the list: after a restart, running pods would otherwise be told for a moment that their names do not exist. */
  async #startWatch(): Promise<void> {
    if (this.#watch !== undefined) return;
    const stop = new AbortController();
    const changed = new Notifier();
    const pods = new Mirror({
      ...this.#options,
      signal: AbortSignal.any([this.#options.signal, stop.signal]),
      catalog: viewOfNode(this.#options),
      range: policyViewRanges.pods,
      parse: parseMember,
      onChange: () => {
        this.clients.invalidate();
        changed.notify();
      },
    });
    this.#watch = { pods, stop };
    const late = new AbortController();
    const cancel = this.#options.clock.schedule(firstListMs, () => late.abort());
    await changed.next(AbortSignal.any([this.#options.signal, late.signal]));
    cancel();
  }

  #stopWatch(): void {
    this.#watch?.stop.abort();
    this.#watch = undefined;
  }
}
