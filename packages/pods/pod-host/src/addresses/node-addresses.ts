import { type ServiceProblem } from "@revoada/fabric";
import { ignore, quietLogger, retry, sleep } from "@revoada/utils";
import { Informer } from "@revoada/workload/controller";
import { isDecodable } from "@revoada/workload/internal/controller";
import { addressOfferKey, type AddressPool, addressPoolRef, readAddressPool } from "@revoada/workload/internal/objects";
import type { PodHostNeeds } from "../needs.ts";
import type { RuntimeReport } from "../programs.ts";
import type { AddressAgent, Forwarding } from "./address-agent.ts";
import { AddressHealth } from "./address-health.ts";
import { claimRef } from "./catalog-ports.ts";
import { readClaim } from "./core/claim.ts";
import type { AddressOptions } from "./options.ts";

const sampleMs = 1_000;
/** A node that forwards no Services has to list them, and does so only at every tenth sample. */
const samplesPerList = 10;

/** Follows the cluster's pool of floating addresses, and loads the rest once there is one. */
export class NodeAddresses implements AsyncDisposable {
  pool: AddressPool = readAddressPool(undefined);
  /** Whether this node may get an address, and so has to forward Services in the kernel. Undefined until that is known. */
  needsForwarding: boolean | undefined;
  /** The addresses that this node answers for. */
  held: readonly string[] = [];
  agent: AddressAgent | undefined;
  readonly #stop = new AbortController();
  readonly #onChange: () => void;
  readonly #health: AddressHealth;
  #isSampling = false;
  #forwarding: Forwarding | undefined;
  #loading: Promise<void> | undefined;

  /** Without `options` the node holds no address. `onChange` is called when the pool, `held` or `needsForwarding` has changed. */
  constructor(context: PodHostNeeds, options: AddressOptions | undefined, onChange: () => void) {
    const { signal } = this.#stop;
    this.#onChange = onChange;
    this.#health = new AddressHealth(context.metrics);
    const holdsNone = options === undefined || options.interface === "none";
    context.cluster.gossip().set(addressOfferKey, holdsNone ? "none" : "unchecked");
    // It fails without a quorum, which others report, and on a restricted node whose replicas are too old to have a pool.
    const quiet = { ...context, signal, logger: quietLogger(context.logger) };
    const informer = new Informer(quiet, [{ group: addressPoolRef.group }], undefined, isDecodable);
    let revision: number | undefined;
    const follow = (): void => {
      this.agent?.refresh();
      if (revision === informer.revisionOf(addressPoolRef)) return;
      revision = informer.revisionOf(addressPoolRef);
      this.pool = readAddressPool(informer.get(addressPoolRef)?.value);
      context.access.shareNames(this.pool.apiAddress === undefined ? [] : [this.pool.apiAddress]);
      if (options === undefined || this.pool.addresses.length === 0) this.needsForwarding = false;
      else
        this.#loading ??= this.#load(context, options, informer).catch((error: unknown) =>
          context.logger.error("failed to start floating addresses", { error }),
        );
      if (this.pool.addresses.length > 0 && !this.#isSampling) {
        this.#isSampling = true;
        void retry("failed to check the floating addresses", quiet, () => this.#sample(quiet, informer));
      }
      onChange();
    };
    informer.onChange(follow);
    informer.synced().then(follow, ignore("the informer was stopped"));
    const loadBalancer = options?.loadBalancer;
    if (loadBalancer === undefined) return;
    void retry("failed to switch the load balancer", { ...context, signal }, async () => {
      await informer.synced();
      if (this.pool.loadBalancer === loadBalancer) return;
      await (await import("./orders.ts")).setAddresses({ ...context, signal }, { loadBalancer });
    });
  }

  /** Called by the node's network after each pass. */
  forwarded(forwarding: Forwarding): void {
    this.#forwarding = forwarding;
    this.agent?.refresh();
  }

  reports(): readonly RuntimeReport[] {
    return this.agent === undefined || this.pool.addresses.length === 0 ? [] : [this.agent.report()];
  }

  problems(): readonly ServiceProblem[] {
    return this.#health.problems;
  }

  /** The addresses that have been out of service for longer than a move takes. */
  get unreachable(): ReadonlySet<string> {
    return this.#health.unreachable;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stop.abort();
    await this.#loading;
    await this.agent?.[Symbol.asyncDispose]();
    this.agent = undefined;
  }

  async #sample(context: PodHostNeeds, informer: Informer): Promise<void> {
    const { listAddresses } = await import("./orders.ts");
    let listed: readonly string[] = [];
    for (let count = 0; !context.signal.aborted; count += 1) {
      const known = this.#forwarding && this.agent?.used();
      if (known === undefined && count % samplesPerList === 0)
        listed = (await listAddresses(context, this.pool)).addresses.map(({ address }) => address);
      const { addresses: pool, apiAddress } = this.pool;
      const used = known ?? pool.filter((one) => one === apiAddress || listed.includes(one));
      this.#health.sample({
        pool,
        used: new Map(used.map((one) => [one, readClaim(informer.get(claimRef(one))?.value["spec"])])),
        alive: context.nodes.list().filter(({ isAlive }) => isAlive),
      });
      await sleep(sampleMs, context);
    }
  }

  async #load(context: PodHostNeeds, options: AddressOptions, informer: Informer): Promise<void> {
    const module = await import("./address-agent.ts");
    if (this.#stop.signal.aborted) return;
    this.agent = new module.AddressAgent(context, options, {
      informer,
      pool: () => this.pool,
      forwarding: () => this.#forwarding,
      onHeld: (held) => {
        if (held.join() === this.held.join()) return;
        this.held = held;
        this.#onChange();
      },
      onChecked: (isAble) => {
        if (this.needsForwarding === isAble) return;
        this.needsForwarding = isAble;
        this.#onChange();
      },
    });
  }
}
