/** A cluster that stores the objects of the project `shop`, and answers the requests to its history at once. */
import type { ApiCall, ClusterClient, DeployOptions, ProjectTarget } from "@revoada/compose/deploy";
import { FabricError } from "@revoada/fabric";
import type {
  AppPoint,
  ConfigMap,
  Deployment,
  HistoryRequest,
  HistoryRequestStatus,
  PastRollback,
} from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";
import { apiOf } from "../src/deploy/api/project-api.ts";
import { withLease } from "../src/deploy/cluster/lease/with-lease.ts";
import { isRecordObject } from "../src/deploy/cluster/project-record.ts";
import { containersIn, isWorkload, readLiveWorkloads } from "../src/deploy/cluster/workloads.ts";
import { planSteps, supportingObjects } from "../src/deploy/deployment/plan.ts";
import type { Survey } from "../src/deploy/deployment/survey.ts";
import { UpdateHistory } from "../src/deploy/deployment/update-history.ts";
import { withHistory } from "../src/deploy/history/project-history.ts";
import { fingerprintOf, withOrigin } from "../src/deploy/local/origin.ts";
import { recordName } from "../src/names.ts";
import type { Flags } from "../src/types.ts";
import { callerWith } from "./callers.ts";
import { FakeLeases } from "./fake-leases.ts";
import { convert, type Services, volume } from "./projects.ts";

interface Up extends DeployOptions {
  /** Runs after the point, as the changes of claims and ports do. */
  readonly prepare?: () => unknown;
  /** Runs when all has been written, as the rollout does. */
  readonly rollout?: () => unknown;
}

export const failure = (): never => {
  throw new FabricError("COMPOSE_SERVICE_FAILED", "migrate: exited with code 1");
};

export class HistoryCluster implements ClusterClient {
  readonly origin = "https://cluster.invalid";
  readonly caller = callerWith();
  readonly target: ProjectTarget = { client: this, name: "shop", caller: this.caller };
  /** By path. */
  readonly objects = new Map<string, KubernetesObject>();
  readonly points: AppPoint[] = [];
  readonly #saved = new Map<number, readonly (readonly [string, KubernetesObject])[]>();
  readonly #leases = new FakeLeases();
  lastRollback: PastRollback | undefined;
  absence: string | undefined;
  /** The error of each call that concerns the history. */
  denial: string | undefined;
  /** The status that requests get instead of being carried out. */
  verdict: HistoryRequestStatus | undefined;

  open = () => Promise.reject(new Error("not expected"));
  exec = () => Promise.reject(new Error("not expected"));

  get said(): string {
    return this.caller.events.flatMap((event) => ("text" in event ? `${event.type}: ${event.text}` : [])).join("\n");
  }

  get requests(): readonly HistoryRequest[] {
    return [...this.objects.values()].filter((one): one is HistoryRequest => one.kind === "HistoryRequest");
  }

  get images(): Record<string, string> {
    const workloads = [...this.objects.values()].filter(isWorkload);
    return Object.fromEntries(workloads.flatMap(containersIn).map(({ name, image = "" }) => [name, image]));
  }

  async call<T>(path: string, call: ApiCall): Promise<T> {
    const { method, body, query } = call;
    if (this.denial !== undefined && path.includes("history")) throw new FabricError(this.denial, "denied");
    if (path.includes("/leases")) return this.#leases.call(path, call);
    const object = body as ConfigMap;
    if (method === "DELETE") this.objects.delete(path);
    if (method === "POST") this.carryOut(body as HistoryRequest);
    if (method === "PATCH" && query?.["dryRun"] === undefined) this.#patch(path, object, query?.["fieldManager"]);
    return (method === undefined ? this.#read(path, query?.["labelSelector"]) : object) as T;
  }

  carryOut(request: HistoryRequest): void {
    const path = `/apis/history.revoada.dev/v1/namespaces/shop/historyrequests/${request.metadata.name}`;
    const ended: HistoryRequest = { ...request, status: this.verdict ?? this.#outcomeOf(request) };
    this.objects.set(path, ended);
  }

  /** Moves all points into the past. */
  age(ms: number): void {
    this.points.forEach((point, at) => (this.points[at] = { ...point, atMs: point.atMs - ms }));
  }

  /** The steps of `up` that concern the history. Each service has a volume. */
  up(given: Services, options: Up = {}): Promise<void> {
    return withLease(this.target, "compose up", (leased) => this.#up(leased, given, options));
  }

  async #up(leased: ProjectTarget, given: Services, { prepare, rollout, flags, ...options }: Up): Promise<void> {
    const api = apiOf(leased);
    const history = await withHistory(api);
    const found = await this.#survey(given, flags);
    const steps = await planSteps(
      api,
      found.translation,
      found.running,
      options.recreate === "always" ? Object.keys(given) : [],
    );
    const wayBack = new UpdateHistory(history, found, options);
    await wayBack.around(async () => {
      await wayBack.beforeChange(steps);
      await prepare?.();
      await wayBack.beforeInstall(steps);
      for (const object of supportingObjects(found.translation)) {
        const origin = { id: "", directory: "/shop", host: "", images: [], isMarked: false };
        const fingerprint = await fingerprintOf(found.given, object);
        await api.apply(isRecordObject(object) ? withOrigin(object, { ...origin, fingerprint }) : object);
      }
      await wayBack.beforeRollout(steps);
      for (const { workload } of steps) await api.apply(workload);
      await rollout?.();
    });
  }

  async #survey(given: Services, flags: Flags = {}): Promise<Survey> {
    const api = apiOf(this.target);
    const record = await api.get("ConfigMap", recordName);
    const claims = await api.list("PersistentVolumeClaim");
    const services = Object.fromEntries(
      Object.entries(given).map(([name, one]) => [name, { volumes: [volume("rows")], ...one }]),
    );
    const translation = convert(services, { flags, top: { volumes: { rows: {} } }, cluster: { record, claims } });
    const project = { directory: "/shop", config: { services } };
    const empty = { untouched: [], imports: [], followed: [] };
    return {
      ...empty,
      translation,
      record,
      claims,
      given: project,
      running: await readLiveWorkloads(api),
    } as unknown as Survey;
  }

  #read(path: string, selector = ""): unknown {
    const [label = ""] = selector.split(/[=,]/);
    const isListed = (key: string, { metadata }: KubernetesObject): boolean =>
      key.startsWith(`${path}/`) && (label === "" || metadata.labels?.[label] !== undefined);
    const { points, lastRollback, absence } = this;
    if (path.endsWith("/apphistories"))
      return {
        items: [{ metadata: { name: "shop" }, status: { points: [...points], lastRollback, absence, claim: "data" } }],
      };
    if (/(\/shop\/[a-z]+|\/nodes|classes)$/.test(path))
      return { items: [...this.objects].flatMap(([key, object]) => (isListed(key, object) ? object : [])) };
    if (!this.objects.has(path)) throw new FabricError("FACE_RESOURCE_NOT_FOUND", path);
    return this.objects.get(path);
  }

  #patch(path: string, object: ConfigMap, manager = ""): void {
    const before: ConfigMap | undefined = this.objects.get(path);
    const merged: ConfigMap = {
      ...(/-(state|history)$/.test(manager) && before ? before : object),
      data: { ...before?.data, ...object.data },
    };
    const isScaled = before !== undefined && object.kind === "Deployment" && manager.endsWith("-state");
    const scaled = isScaled && { ...before, spec: { ...(before as Deployment).spec, ...(object as Deployment).spec } };
    this.objects.set(path, scaled || (object.data === undefined ? object : merged));
  }

  #take(reason: AppPoint["reason"], note?: string): number {
    const number = this.points.length + 1;
    this.points.push({ number, atMs: Date.now(), reason, note, images: this.images });
    this.#saved.set(
      number,
      [...this.objects].filter(([, { kind }]) => kind !== "HistoryRequest"),
    );
    return number;
  }

  #outcomeOf({ spec }: HistoryRequest): HistoryRequestStatus {
    if (spec.action === "take") return { phase: "Succeeded", point: this.#take(spec.reason, spec.note) };
    if (spec.dryRun) return { phase: "Succeeded", changes: [{ subject: "service web", action: "change" }] };
    const undo = this.#take("rollback");
    for (const [path] of this.#saved.get(undo) ?? []) this.objects.delete(path);
    for (const [path, object] of this.#saved.get(spec.to) ?? []) this.objects.set(path, object);
    this.lastRollback = { atMs: Date.now(), to: spec.to, undo };
    return { phase: "Succeeded", point: undo };
  }
}
