import { isDeepStrictEqual } from "node:util";
import type {
  AppsReport,
  Incident,
  OverviewAddress,
  OverviewBackup,
  OverviewHealth,
  OverviewVolume,
  RiskReport,
  ServedFaceContext,
} from "@revoada/fabric";
import { sleep, waitAtMost } from "@revoada/utils";
import { changedRef, Informer, type InformerContext } from "@revoada/workload/controller";
import { MachineLoads, storedFault } from "@revoada/workload/internal/controller";
import { routesOf } from "@revoada/workload/internal/objects";
import { type Programs, programSelectors, readPrograms } from "@revoada/workload/internal/programs";
import type { Load, Machine } from "../protocol.ts";
import { readCertificates, type StoredCertificate } from "./apps/certificates.ts";
import { joinReports } from "./apps/reports.ts";
import { ingresses } from "./apps/routes.ts";
import { readMachines } from "./machines.ts";

interface Polled {
  health?: OverviewHealth | undefined;
  incidents?: readonly Incident[] | undefined;
  addresses?: readonly OverviewAddress[] | undefined;
  volumes?: readonly OverviewVolume[] | undefined;
  backup?: OverviewBackup | undefined;
  risks?: RiskReport | undefined;
  apps?: AppsReport | undefined;
  appDetails?: AppsReport | undefined;
  certificates?: ReadonlyMap<string, StoredCertificate> | undefined;
  loads?: readonly Load[] | undefined;
}

/** No program is read from these. */
const otherKinds = new Set(["Node", "Event", "Ingress"]);
/** Where these are missing, the page says so in their place. */
const optionalParts = new Set(["loads", "risks", "appDetails"]);
const firstReadMs = 1500;
const percent = (used: number, all: number): number => Math.min(100, Math.round((100 * used) / all) || 0);

/** Follows the whole cluster for all viewers, until the signal aborts. No read needs a quorum. */
export class Observer {
  readonly cache: Informer;
  readonly polled: Polled = {};
  /** Resolves once everything was read, or has had its time. */
  readonly ready: Promise<unknown>;
  /** Rises with each change. */
  version = 0;
  readonly #context: ServedFaceContext;
  readonly #unread = new Set<string>();
  #programs: Programs | undefined;
  #appsKnownMs: ReadonlyMap<string, number> = new Map();

  constructor(context: ServedFaceContext) {
    const { objects, overview, nodes, signal } = context;
    this.#context = context;
    const stale: InformerContext["objects"] = {
      list: (selector, options) => objects.list(selector, { ...options, consistency: "stale" }),
      watch: (selector, options) => objects.watch(selector, options),
    };
    const selectors = [...programSelectors, ingresses, { group: "", kind: "Node" }, { group: "", kind: "Event" }];
    this.cache = new Informer(
      { ...context, objects: stale },
      selectors,
      undefined,
      (one) => storedFault(one) === undefined,
    );
    this.cache.onChange((changes) => {
      if (changes.some((change) => !otherKinds.has(changedRef(change).kind))) this.#programs = undefined;
      this.version += 1;
    });
    const unsubscribe = nodes.onChange(() => {
      this.#programs = undefined;
      this.version += 1;
    });
    signal.addEventListener("abort", unsubscribe);
    const loads = new MachineLoads(context);
    void this.#poll("loads", 5000, () => this.#measure(loads));
    void this.#poll("risks", 1000, async () => overview?.risks?.());
    void this.#poll("appDetails", 10_000, async () => overview?.apps?.({ details: true }));
    const first = [
      this.cache.synced(),
      this.#poll("health", 500, async () => overview?.health()),
      this.#poll("incidents", 500, async () => overview?.incidents()),
      this.#poll("apps", 2000, () => this.#readApps()),
      this.#poll("addresses", 2000, async () => overview?.addresses()),
      this.#poll("volumes", 10_000, async () => overview?.volumes()),
      this.#poll("backup", 10_000, async () => overview?.backup()),
      this.#poll("certificates", 5000, async () => {
        await this.cache.synced();
        return readCertificates(this.cache.list(ingresses).flatMap(routesOf), context);
      }),
    ];
    this.ready = waitAtMost(firstReadMs, Promise.allSettled(first), context);
  }

  machines(): readonly Machine[] {
    return readMachines(this.#context.nodes, this.cache);
  }

  programs(): Programs {
    if (this.#programs !== undefined) return this.#programs;
    const lost = this.#context.nodes.list().filter(({ isAlive, silence }) => !isAlive && silence !== "restarting");
    return (this.#programs = readPrograms(this.cache, new Set(lost.map(({ name }) => name))));
  }

  apps(): AppsReport {
    const { apps, appDetails } = this.polled;
    return joinReports(apps, this.#unread.has("appDetails") ? undefined : appDetails, {
      isOld: this.#unread.has("apps"),
      knownMs: this.#appsKnownMs,
    });
  }

  nowMs(): number {
    return this.#context.clock.wallMs();
  }

  /** The parts whose last read has failed, or whose first one is still under way. */
  unread(): readonly string[] {
    return [...(this.cache.revision < 0 ? ["programs"] : []), ...this.#unread].filter(
      (part) => !optionalParts.has(part),
    );
  }

  async #readApps(): Promise<AppsReport | undefined> {
    const report = await this.#context.overview?.apps?.();
    const known = new Map<string, number>();
    for (const { id, state } of report?.apps ?? []) {
      const knownMs = state === "unknown" ? this.#appsKnownMs.get(id) : this.nowMs();
      if (knownMs !== undefined) known.set(id, knownMs);
    }
    this.#appsKnownMs = known;
    return report;
  }

  async #measure(loads: MachineLoads): Promise<readonly Load[]> {
    return Array.from(await loads.measure(this.#context.nodes.list()), ([id, load]) => ({
      ...{ id, cores: load.cores, memoryBytes: load.memoryBytes },
      cpu: percent(load.usedCores, load.cores),
      memory: percent(load.usedMemoryBytes, load.memoryBytes),
      disk: load.diskBytes === undefined ? undefined : percent(load.usedDiskBytes ?? 0, load.diskBytes),
    }));
  }

  /** Resolves after the first read. A failed read leaves the last value. */
  async #poll<Part extends keyof Polled>(
    part: Part,
    everyMs: number,
    read: () => Promise<Polled[Part]>,
  ): Promise<void> {
    const { logger, signal } = this.#context;
    if (signal.aborted) return;
    if (!(part in this.polled)) this.#unread.add(part);
    try {
      const before = this.polled[part];
      const value = await read();
      this.polled[part] = value;
      if (this.#unread.delete(part) || !isDeepStrictEqual(before, value)) this.version += 1;
    } catch (error) {
      logger.debug("failed to read a part of the page", { part, error });
      this.#unread.add(part);
    }
    void sleep(everyMs, this.#context).then(() => this.#poll(part, everyMs, read));
  }
}

/** A reload or a change of tabs should not list the cluster again. */
const lingerMs = 15_000;

/** Returns a function that holds one shared observer until a signal aborts. Nothing is followed while nobody looks. */
export function sharedObserver(context: ServedFaceContext): (signal: AbortSignal) => Observer {
  let current: { readonly observer: Observer; readonly stop: AbortController } | undefined;
  let holders = 0;
  const release = async (): Promise<void> => {
    await sleep(lingerMs, context);
    holders -= 1;
    if (holders > 0) return;
    current?.stop.abort();
    current = undefined;
  };
  return (signal) => {
    signal.throwIfAborted();
    if (current === undefined) {
      const stop = new AbortController();
      current = { stop, observer: new Observer({ ...context, signal: stop.signal }) };
    }
    holders += 1;
    signal.addEventListener("abort", () => void release());
    return current.observer;
  };
}
