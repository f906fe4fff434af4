import { messageOf, type TaskContext } from "@revoada/utils";
import { WorkQueue } from "@revoada/workload/controller";
import { mastersGroup, type User } from "@revoada/workload/internal/controller";
import { type Condition, timestamp, withCondition } from "@revoada/workload/internal/objects";
import { at, equal, isMap, type Json, type KubeObject, listAt, mapAt, textAt } from "../api/object.ts";
import { StatusError } from "../api/status.ts";
import { controllerOptions, controllerTarget } from "../controllers/system-user.ts";
import { requestJson } from "../http/backend.ts";
import { FrontProxy, type FrontProxyOptions, identityHeaders } from "../http/front-proxy.ts";
import { forward } from "../http/forward.ts";
import type { Exchange } from "../http/exchange.ts";
import type { Kind } from "../kinds/kind.ts";
import { groupKinds, type Group, type KindRegistry } from "../kinds/registry.ts";
import type { Informer } from "../store/informer.ts";
import { ignoreGone, type Writer } from "../write/writer.ts";

const manager = "kube-aggregator";
const aggregatorUser: User = { name: "system:kube-aggregator", groups: [mastersGroup] };
const probeTimeoutMs = 5_000;
const availableProbeMs = 30_000;
const unavailableProbeMs = 2_000;

export interface AggregatorOptions extends TaskContext, FrontProxyOptions {
  readonly apiServices: Informer;
  readonly registry: KindRegistry;
  readonly writer: Writer;
  readonly isPrimary: () => boolean;
}

/** Reads an extension server's APIResourceList. */
function discoveredKinds(group: string, version: string, list: Json): readonly Kind[] {
  const resources = listAt(list, "resources").map((resource) => ({
    resource,
    path: textAt(resource, "name").split("/"),
  }));
  const strings = (resource: unknown, field: string): readonly string[] => listAt(resource, field).map(String);
  return resources
    .filter(({ path }) => path.length === 1)
    .map(({ resource, path: [plural = ""] }) => ({
      group,
      version,
      plural,
      type: "",
      storageGroup: group,
      kind: textAt(resource, "kind"),
      listKind: `${textAt(resource, "kind")}List`,
      singular: textAt(resource, "singularName"),
      isNamespaced: at(resource, "namespaced") === true,
      shortNames: strings(resource, "shortNames"),
      categories: strings(resource, "categories"),
      verbs: strings(resource, "verbs"),
      subresources: resources.flatMap(({ resource: sub, path: [parent, name] }) =>
        parent === plural && name !== undefined ? [{ name, verbs: strings(sub, "verbs") }] : [],
      ),
    }));
}

/** The aggregation layer: probes the extension servers that APIServices name, adds them to discovery, and proxies their requests. */
export class Aggregator {
  readonly #options: AggregatorOptions;
  readonly #proxy: FrontProxy;
  /** The kinds of available APIServices, by name. */
  readonly #discovered = new Map<string, readonly Kind[]>();
  #generation = 0;

  constructor(options: AggregatorOptions) {
    this.#options = options;
    this.#proxy = new FrontProxy(options);
    const queue = new WorkQueue(options, (name) => this.#reconcile(name));
    options.apiServices.onChange(({ ref, object, previous }) => {
      if (!equal(object?.["spec"], previous?.["spec"])) queue.add(ref.name);
    });
  }

  /** Changes whenever {@link groups} does. */
  get generation(): number {
    return this.#generation + this.#options.registry.generation;
  }

  /** All served groups, local and remote. */
  get groups(): readonly Group[] {
    const { registry } = this.#options;
    if (this.#discovered.size === 0) return registry.groups;
    const local = registry.all.filter(({ group, version }) => !this.#discovered.has(`${version}.${group}`));
    return groupKinds([...local, ...[...this.#discovered.values()].flat()]);
  }

  /** The paths of the available extension servers, such as `apis/example.org/v1`. */
  get remotePaths(): readonly string[] {
    return [...this.#discovered.keys()].map((name) => name.replace(/^([^.]*)\.(.*)$/, "apis/$2/$1"));
  }

  /** Proxies an authorized request if an extension server owns its path; returns undefined otherwise. */
  proxy(exchange: Exchange): Promise<void> | undefined {
    const { segments } = exchange;
    const [root, group, version] = segments[0] === "openapi" && segments[1] === "v3" ? segments.slice(2) : segments;
    const spec = root === "apis" ? this.#remoteSpec(`${version}.${group}`) : undefined;
    if (spec === undefined || spec["group"] !== group) return undefined;
    if (!this.#discovered.has(`${version}.${group}`))
      throw new StatusError(503, "ServiceUnavailable", "service unavailable");
    return this.#proxy
      .backends(spec, exchange.signal)
      .then((backends) => forward(exchange, backends, exchange.url, identityHeaders(exchange.user, spec)));
  }

  /** Built-in groups cannot be redirected, except for the metrics API. */
  #remoteSpec(name: string): Json | undefined {
    const spec = mapAt(this.#options.apiServices.get("", name), "spec");
    if (!isMap(spec["service"])) return undefined;
    const group = textAt(spec, "group");
    return group === "metrics.k8s.io" || this.#options.registry.group(group)?.isCustom !== false ? spec : undefined;
  }

  async #reconcile(name: string): Promise<number | void> {
    const spec = this.#remoteSpec(name);
    if (spec === undefined)
      return this.#record(name, undefined, {
        status: "True",
        reason: "Local",
        message: "Local APIServices are always available",
      });
    const group = textAt(spec, "group");
    const version = textAt(spec, "version");
    let list: Json;
    try {
      const signal = AbortSignal.timeout(probeTimeoutMs);
      const headers = { ...identityHeaders(aggregatorUser, spec), accept: "application/json" };
      list = await requestJson(await this.#proxy.backends(spec, signal), {
        path: `/apis/${group}/${version}`,
        headers,
        signal,
        timeoutMs: probeTimeoutMs,
      });
    } catch (error) {
      await this.#record(name, undefined, {
        status: "False",
        reason: "FailedDiscoveryCheck",
        message: messageOf(error),
      });
      return unavailableProbeMs;
    }
    await this.#record(name, discoveredKinds(group, version, list), {
      status: "True",
      reason: "Passed",
      message: "all checks passed",
    });
    return availableProbeMs;
  }

  async #record(name: string, kinds: readonly Kind[] | undefined, available: Omit<Condition, "type">): Promise<void> {
    const { apiServices, writer, clock, signal, isPrimary } = this.#options;
    if (!equal(kinds, this.#discovered.get(name))) this.#generation += 1;
    if (kinds === undefined) this.#discovered.delete(name);
    else this.#discovered.set(name, kinds);
    const before = listAt(apiServices.get("", name), "status", "conditions") as readonly Condition[];
    const conditions = withCondition(before, { type: "Available", ...available }, timestamp(clock.wallMs()));
    if (conditions === before || !isPrimary()) return;
    const target = controllerTarget(manager, apiServices.kind, { name }, signal, "status");
    await ignoreGone(
      writer.update(
        target,
        (current): KubeObject => ({ ...current, status: { conditions } }),
        controllerOptions(manager),
      ),
    );
  }
}
