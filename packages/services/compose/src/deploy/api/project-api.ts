import { type Clock, FabricError, InvariantError } from "@revoada/fabric";
import { systemClock } from "@revoada/fabric/node";
import { formatSpan, poll, sleepOrThrow, unlessCode } from "@revoada/utils";
import type { KubernetesObject } from "@revoada/workload/objects";
import { namespaceOf, projectLabel } from "../../names.ts";
import { asStored, fromStored } from "../../pod/schedule.ts";
import type { Caller } from "./caller.ts";
import type { ClusterClient } from "./client.ts";

const pollMs = 500;
const finishMs = 60_000;
const fieldManager = "revoada-compose";

/** `*` stands for the namespace. */
const collections: Readonly<Record<string, string>> = {
  AppHistory: "/apis/history.revoada.dev/v1/namespaces/*/apphistories",
  ConfigMap: "/api/v1/namespaces/*/configmaps",
  CronJob: "/apis/batch/v1/namespaces/*/cronjobs",
  DaemonSet: "/apis/apps/v1/namespaces/*/daemonsets",
  Deployment: "/apis/apps/v1/namespaces/*/deployments",
  Event: "/api/v1/namespaces/*/events",
  HistoryRequest: "/apis/history.revoada.dev/v1/namespaces/*/historyrequests",
  Ingress: "/apis/networking.k8s.io/v1/namespaces/*/ingresses",
  IngressClass: "/apis/networking.k8s.io/v1/ingressclasses",
  Job: "/apis/batch/v1/namespaces/*/jobs",
  Namespace: "/api/v1/namespaces",
  NetworkPolicy: "/apis/networking.k8s.io/v1/namespaces/*/networkpolicies",
  Node: "/api/v1/nodes",
  PersistentVolumeClaim: "/api/v1/namespaces/*/persistentvolumeclaims",
  Pod: "/api/v1/namespaces/*/pods",
  ReplicaSet: "/apis/apps/v1/namespaces/*/replicasets",
  Secret: "/api/v1/namespaces/*/secrets",
  Service: "/api/v1/namespaces/*/services",
  ServiceAccount: "/api/v1/namespaces/*/serviceaccounts",
  StatefulSet: "/apis/apps/v1/namespaces/*/statefulsets",
  StorageClass: "/apis/storage.k8s.io/v1/storageclasses",
};

const unlessAbsent: (error: unknown) => undefined = unlessCode("FACE_RESOURCE_NOT_FOUND");
/** Turns a 403 into undefined, for what a user with rights in one namespace cannot see. */
export const unlessForbidden: (error: unknown) => undefined = unlessCode("KUBERNETES_FORBIDDEN");

/** Names an object within a project, also in messages. */
export function keyOf({ kind, metadata }: KubernetesObject): string {
  return `${kind} ${metadata.name}`;
}

/** One project in one cluster, and who works on it. */
export interface ProjectTarget {
  readonly client: ClusterClient;
  /** The project's name in Compose. */
  readonly name: string;
  readonly caller: Caller;
  /** Lets an operation end the one that works on the project. Otherwise it rejects with `COMPOSE_BUSY`. */
  readonly takesOver?: boolean | undefined;
}

export function apiOf({ client, name, caller }: ProjectTarget): ProjectApi {
  return new ProjectApi(client, namespaceOf(name), caller);
}

/** The objects in the namespace of one project. Calls end when the user interrupts. */
export class ProjectApi {
  readonly client: ClusterClient;
  readonly namespace: string;
  readonly caller: Caller;
  /** Times the waits. Tests replace it. */
  clock: Clock = systemClock();

  constructor(client: ClusterClient, namespace: string, caller: Caller) {
    this.client = client;
    this.namespace = namespace;
    this.caller = caller;
  }

  /** Returns an API that ignores the user's interrupt for a minute, for short steps that must finish. */
  uninterrupted(): ProjectApi {
    return this.withSignal(AbortSignal.timeout(finishMs));
  }

  withSignal(signal: AbortSignal): ProjectApi {
    return new ProjectApi(this.client, this.namespace, { ...this.caller, signal });
  }

  pause(delayMs: number): Promise<void> {
    return sleepOrThrow(delayMs, { clock: this.clock, signal: this.caller.signal });
  }

  owns({ metadata }: KubernetesObject): boolean {
    return metadata.labels?.[projectLabel] === this.namespace;
  }

  pathOf(kind: string, name?: string): string {
    const collection = collections[kind]?.replace("*", this.namespace);
    if (collection === undefined) throw new InvariantError(`a project has no kind ${kind}`);
    return name === undefined ? collection : `${collection}/${encodeURIComponent(name)}`;
  }

  get<T extends KubernetesObject>(kind: string, name: string): Promise<T | undefined> {
    return this.client.call<T>(this.pathOf(kind, name), { signal: this.caller.signal }).catch(unlessAbsent);
  }

  async list<T extends KubernetesObject>(
    kind: string,
    query: Readonly<Record<string, string>> = {},
  ): Promise<readonly T[]> {
    const { items } = await this.client.call<{ readonly items: T[] }>(this.pathOf(kind), {
      query,
      signal: this.caller.signal,
    });
    return items.map((item) => ({ ...item, kind }));
  }

  /** The objects of these kinds that have the project's label. */
  async listOwn<T extends KubernetesObject>(...kinds: readonly string[]): Promise<readonly T[]> {
    const labelSelector = `${projectLabel}=${this.namespace}`;
    return (await Promise.all(kinds.map((kind) => this.list<T>(kind, { labelSelector })))).flat();
  }

  apply<T extends KubernetesObject>(object: T): Promise<T> {
    return this.#patch(object, {});
  }

  /** The name must be random: an object that has it is taken for that of an earlier attempt of this call. */
  async create(body: KubernetesObject): Promise<void> {
    const call = { method: "POST", body, signal: this.caller.signal } as const;
    await this.client.call(this.pathOf(body.kind), call).catch(unlessCode("FACE_CONFLICT"));
  }

  /** Sets some fields of an object that exists. Each call must name all that the last one for this `purpose` did, or they are removed. */
  async amend(
    fields: KubernetesObject,
    purpose: "state" | "images" | "history" | "volumes" | "requests" = "state",
  ): Promise<void> {
    await this.#patch(fields, { fieldManager: `${fieldManager}-${purpose}` });
  }

  /** What {@link apply} would store. */
  dryRun<T extends KubernetesObject>(object: T, onWarning?: (warning: string) => void): Promise<T> {
    return this.#patch(object, { dryRun: "All" }, onWarning);
  }

  async delete(object: KubernetesObject, graceSeconds?: number): Promise<void> {
    const { kind, metadata } = asStored(object);
    const grace = graceSeconds === undefined ? {} : { gracePeriodSeconds: String(graceSeconds) };
    const call = {
      method: "DELETE",
      query: { propagationPolicy: "Background", ...grace },
      signal: this.caller.signal,
    } as const;
    await this.client.call(this.pathOf(kind, metadata.name), call).catch(unlessAbsent);
  }

  /** Repeats `check` until it has a result. Resolves with nothing once the time is up, which may grow meanwhile. */
  poll<T>(timeoutMs: number | (() => number), check: () => Promise<T | undefined | false>): Promise<T | undefined> {
    return poll(check, { clock: this.clock, signal: this.caller.signal, intervalMs: pollMs, withinMs: timeoutMs });
  }

  /** As {@link poll}, but rejects with `COMPOSE_TIMEOUT`. */
  async waitFor<T>(what: string, timeoutMs: number, check: () => Promise<T | undefined | false>): Promise<T> {
    const result = await this.poll(timeoutMs, check);
    if (result !== undefined) return result;
    throw new FabricError("COMPOSE_TIMEOUT", `waited ${formatSpan(timeoutMs)} for ${what}`, { retryable: true });
  }

  async #patch<T extends KubernetesObject>(
    object: T,
    query: object,
    onWarning?: (warning: string) => void,
  ): Promise<T> {
    const body = asStored(object);
    const stored = await this.client.call<T>(this.pathOf(body.kind, body.metadata.name), {
      method: "PATCH",
      query: { fieldManager, force: "true", ...query },
      body,
      ...(onWarning && { onWarning }),
      signal: this.caller.signal,
    });
    return body === object ? stored : (fromStored(stored) as T);
  }
}
