import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { json } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import type { Event, Job } from "@revoada/workload/internal/objects";
import type { Pod } from "@revoada/workload/objects";
import type { ApiClient } from "../k8s/api-client.ts";
import { job } from "./objects.ts";

const core = "/api/v1/namespaces/default";
const jobs = "/apis/batch/v1/namespaces/default/jobs";
const deployments = "/apis/apps/v1/namespaces/default/deployments";
/** On a slow host, a backlog would look like a leak. */
const maxOpenJobs = 30;

/** What the client has seen happen. */
export type Activity =
  | "jobs"
  | "container jobs"
  | "crashes"
  | "probed pods"
  | "log reads"
  | "expiries of events"
  | "expiries of history";

interface List<Item> {
  readonly metadata: { readonly resourceVersion: string };
  readonly items: readonly Item[];
}

/** Uses the Kubernetes API as scripts and dashboards do, for as long as its process lives. */
export class SoakClient {
  readonly #api: ApiClient;
  readonly #report: (activity: Activity) => void;
  #serial = 0;
  #lastJob = "";

  constructor(api: ApiClient, report: (activity: Activity) => void) {
    this.#api = api;
    this.#report = report;
  }

  start(jobsPerMinute: number): void {
    void repeat(60_000 / jobsPerMinute, () => this.#createJob());
    void repeat(1_000, () => this.#watchJobs());
    void repeat(1_000, () => this.#watchPods());
    void repeat(1_000, () => this.#followLog());
    void repeat(200, () => this.#rewrite());
    // Fills the audit log.
    void repeat(25, () => this.#api.call("GET", `${core}/configmaps/settings`));
    void repeat(20_000, () => this.#roll());
    void repeat(1_000, () => this.#outliveEvent());
    void repeat(1_000, () => this.#outliveRevision());
  }

  async #list<Item>(path: string): Promise<List<Item>> {
    return (await json(await this.#api.open("GET", path))) as List<Item>;
  }

  async #createJob(): Promise<void> {
    const { items } = await this.#list(jobs);
    if (items.length < maxOpenJobs) await this.#api.send("POST", jobs, job(++this.#serial));
  }

  async #watchJobs(): Promise<void> {
    for await (const { type, object } of this.#api.watch<Job>(`${jobs}?watch=1&timeoutSeconds=20`)) {
      if (type !== "DELETED" || object.status?.succeeded !== 1) continue;
      this.#lastJob = object.metadata.name;
      this.#report("jobs");
      if (object.spec.template.spec.containers[0]?.image) this.#report("container jobs");
    }
  }

  async #watchPods(): Promise<void> {
    const known = new Map<string, Pod>();
    for await (const { object } of this.#api.watch<Pod>(`${core}/pods?watch=1&timeoutSeconds=60&labelSelector=app`)) {
      const before = known.get(object.metadata.name)?.status?.containerStatuses?.[0];
      const after = object.status?.containerStatuses?.[0];
      known.set(object.metadata.name, object);
      if (before === undefined || after === undefined) continue;
      if (after.restartCount > before.restartCount) this.#report("crashes");
      if (after.ready && !before.ready && object.spec.containers[0]?.readinessProbe) this.#report("probed pods");
    }
  }

  /** Hangs up in the middle, as Ctrl-C does. */
  async #followLog(): Promise<void> {
    const response = await this.#api.open("GET", `${core}/pods/chatter-0/log?follow=true`);
    await once(response, "data", { signal: AbortSignal.timeout(30_000) }).finally(() => response.destroy());
    this.#report("log reads");
  }

  /** Fills the write-ahead log and the history. */
  #rewrite(): Promise<void> {
    return this.#api.send("PATCH", `${core}/configmaps/bulk`, { data: { text: randomBytes(16_384).toString("hex") } });
  }

  async #roll(): Promise<void> {
    const template = { metadata: { annotations: { restartedAt: new Date().toISOString() } } };
    await this.#api.send("PATCH", `${deployments}/rolled-web`, { spec: { revisionHistoryLimit: 2, template } });
    // The back-off would soon silence a crash loop that stayed. Its rollouts would never complete, and so keep all their ReplicaSets.
    await this.#api.call("DELETE", `${core}/pods?labelSelector=app=fresh-crash`);
  }

  async #outliveEvent(): Promise<void> {
    const { items } = await this.#list<Event>(`${core}/events?fieldSelector=involvedObject.name=${this.#lastJob}`);
    if (items[0] === undefined) return;
    await this.#untilStatus(404, `${core}/events/${items[0].metadata.name}`);
    this.#report("expiries of events");
  }

  async #outliveRevision(): Promise<void> {
    const { resourceVersion } = (await this.#list(`${core}/services`)).metadata;
    await this.#untilStatus(410, `${core}/services?resourceVersionMatch=Exact&resourceVersion=${resourceVersion}`);
    this.#report("expiries of history");
  }

  async #untilStatus(status: number, path: string): Promise<void> {
    try {
      for (; ; await sleep(1_000)) await this.#api.call("GET", path);
    } catch (error) {
      if (!String(error).endsWith(`status ${status}`)) throw error;
    }
  }
}

/** Single calls fail while a machine is cut off. The verdict notices if too few succeed. */
async function repeat(periodMs: number, step: () => Promise<void>): Promise<never> {
  for (;;)
    await Promise.all([sleep(periodMs), step().catch((error: unknown) => process.stderr.write(`${String(error)}\n`))]);
}
