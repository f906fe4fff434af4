import type { ClusterNode } from "@revoada/fabric";
import type { FloatingLinks } from "@revoada/pod-network";
import { askFromHost, type EchoResult } from "@revoada/pod-network/internal";
import { ignore, sleepAligned, type TaskContext } from "@revoada/utils";
import type { PodPaths } from "@revoada/workload/internal/objects";
import type { PodHostNeeds } from "../needs.ts";
import { missesUntilFailure, PathTracker, probeEveryMs } from "../paths/core/path-tracker.ts";
import { linksKey } from "./core/offers.ts";
import { probePortOf } from "./core/probes.ts";

export interface ProberSources {
  readonly links: Pick<FloatingLinks, "deviceOf" | "reaches">;
  paths(): PodPaths;
  /** The addresses that this node is to ask, with their holders. */
  targets(): ReadonlyMap<string, ClusterNode>;
  onResults(): void;
}

function keyOf(address: string, { id }: ClusterNode): string {
  return `${address} ${id}`;
}

/** Asks the floating addresses of other nodes on this machine's links. The probe passes the holder's rules as a visitor does. */
export class AddressProber {
  readonly #context: Pick<PodHostNeeds, "cluster" | "node">;
  readonly #sources: ProberSources;
  readonly #tracker = new PathTracker();

  constructor(context: Pick<PodHostNeeds, "cluster" | "node">, sources: ProberSources) {
    this.#context = context;
    this.#sources = sources;
  }

  resultOf(address: string, holder: ClusterNode | undefined): EchoResult | undefined {
    return holder && this.#tracker.resultOf(keyOf(address, holder));
  }

  /** Runs until the signal aborts. */
  async run(task: TaskContext): Promise<void> {
    while (!task.signal.aborted) {
      await this.#round(task);
      if (this.#tracker.misses === 0) await sleepAligned(probeEveryMs, task);
    }
  }

  async #round(task: TaskContext): Promise<void> {
    const maxMisses = missesUntilFailure(this.#context.cluster.declaration.strategy);
    const sightings = new Map<string, Promise<boolean>>();
    const asking = [...this.#sources.targets()].map(async ([address, holder]) => {
      const result = await this.#ask(address, holder, task);
      const isAboutToFail = result !== "works" && this.#tracker.isSuspect(keyOf(address, holder));
      if (result === undefined || (isAboutToFail && !(await this.#sees(holder, address, sightings)))) return [];
      this.#tracker.record(keyOf(address, holder), result, maxMisses);
      return [keyOf(address, holder)];
    });
    this.#tracker.keep((await Promise.all(asking)).flat());
    if (asking.length > 0) this.#sources.onResults();
  }

  /** Undefined if the holder answers no probes, or is not on a link of this machine. */
  async #ask(host: string, holder: ClusterNode, task: TaskContext): Promise<EchoResult | undefined> {
    const paths = this.#sources.paths();
    const responder = paths.reportOf(holder.name)?.responder;
    const port = probePortOf(holder);
    if (responder === undefined || port === undefined || this.#sources.links.deviceOf(host) === undefined)
      return undefined;
    const mtu = Math.min(responder.mtu, paths.reportOf(this.#context.node.name)?.responder?.mtu ?? Infinity);
    return askFromHost({ host, port }, { responder: responder.address, mtu }, task);
  }

  /** Two machines that do not see each other on the link, as on isolated switch ports, can say nothing of what visitors get. */
  #sees({ facts }: ClusterNode, address: string, sightings: Map<string, Promise<boolean>>): Promise<boolean> {
    const { links } = this.#sources;
    const device = links.deviceOf(address);
    const own = facts.get(linksKey)?.split(" ") ?? [];
    const host = own.find((one) => links.deviceOf(one) === device);
    if (device === undefined || host === undefined) return Promise.resolve(false);
    const sighting = sightings.get(host) ?? links.reaches(host, device).catch(ignore("it is no answer", false));
    sightings.set(host, sighting);
    return sighting;
  }
}
