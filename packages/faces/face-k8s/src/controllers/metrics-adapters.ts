import { messageOf, parseQuantity } from "@revoada/utils";
import type { FaceControllerContext } from "@revoada/workload/controller";
import { mastersGroup, type MetricReading, type User } from "@revoada/workload/internal/controller";
import { type CustomMetricSource, formatSelector, type MetricSpec } from "@revoada/workload/internal/objects";
import { at, isMap, type Json, listAt, mapAt, scalarText, textAt } from "../api/object.ts";
import { requestJson, type ServiceResolver } from "../http/backend.ts";
import { FrontProxy, identityHeaders } from "../http/front-proxy.ts";
import { builtinKind } from "../kinds/builtin.ts";
import { webhookConverter } from "../kinds/conversion-webhook.ts";
import { type Kind, qualifiedPlural } from "../kinds/kind.ts";
import { PodStreams } from "../serve/pod-streams.ts";
import { Endpoints } from "../serve/proxy.ts";
import { Store } from "../store/store.ts";
import { VersionFormat } from "../store/version-format.ts";

/** The versions of each API, by preference. */
const customApi = { group: "custom.metrics.k8s.io", versions: ["v1beta2", "v1beta1"] };
const externalApi = { group: "external.metrics.k8s.io", versions: ["v1beta1"] };
const autoscalerUser: User = { name: "system:horizontal-pod-autoscaler", groups: [mastersGroup] };
const timeoutMs = 5_000;
/** Kubernetes holds metrics as thousandths in 64 bits. */
const maxValue = 2 ** 63 / 1000;

type KindFinder = (reference: NonNullable<CustomMetricSource["describedObject"]>) => Promise<Kind | undefined>;

/** The names come from the autoscaler's author, and must not lead out of its namespace. */
function pathOf(segments: readonly string[]): string {
  const invalid = segments.find((segment) => /^\.{0,2}$|[/%]/.test(segment));
  if (invalid !== undefined) throw new Error(`${JSON.stringify(invalid)} is not a valid name`);
  return segments.map((segment) => encodeURIComponent(segment)).join("/");
}

function valueOf(item: unknown): number {
  const text = scalarText(at(item, "value"));
  const value = parseQuantity(text);
  if (value === undefined || !(Math.abs(value) < maxValue))
    throw new Error(`the adapter returned the invalid value ${JSON.stringify(text.slice(0, 50))}`);
  return value;
}

/** Reads custom and external metrics from the servers that APIServices name. It dials them itself, because a master may serve no API. */
export class MetricsAdapters {
  readonly #context: FaceControllerContext;
  readonly #kindOf: KindFinder;
  readonly #store: Store;
  readonly #proxy: FrontProxy;

  constructor(context: FaceControllerContext, kindOf: KindFinder) {
    const resolveService: ServiceResolver = async ({ namespace, name, port }, signal) => {
      const service = await this.#store.require(builtinKind("", "Service"), { namespace, name }, signal);
      return endpoints.resolve(service, port, signal);
    };
    this.#context = context;
    this.#kindOf = kindOf;
    this.#store = new Store(context, webhookConverter(resolveService, context.signal), new VersionFormat());
    const endpoints = new Endpoints(
      this.#store,
      new PodStreams(this.#store, context.agents, context.nodes),
      context.nodes,
    );
    this.#proxy = new FrontProxy({ resolveService, access: context.access, clock: context.clock });
  }

  /** Reads a `Pods`, `Object` or `External` metric. A failure becomes the reading's problem. */
  async read(spec: MetricSpec, namespace: string, podSelector: string): Promise<MetricReading> {
    const { type, pods, object, external } = spec;
    try {
      if (type === "Pods" && pods !== undefined) return await this.#pods(pods, namespace, podSelector);
      if (type === "Object" && object !== undefined) return await this.#object(object, namespace);
      if (type === "External" && external !== undefined) return await this.#external(external, namespace);
      throw new Error("it has no source");
    } catch (error) {
      return { problem: `unable to get a metric of type ${type}: ${messageOf(error)}` };
    }
  }

  async #pods({ metric }: CustomMetricSource, namespace: string, labelSelector: string): Promise<MetricReading> {
    const query = { labelSelector, metricLabelSelector: formatSelector(metric.selector ?? {}) };
    const items = await this.#items(customApi, [namespace, "pods", "*", metric.name], query);
    return { byPod: new Map(items.map((item) => [textAt(item, "describedObject", "name"), valueOf(item)])) };
  }

  async #object({ metric, describedObject }: CustomMetricSource, namespace: string): Promise<MetricReading> {
    const kind = describedObject && (await this.#kindOf(describedObject));
    if (describedObject === undefined || kind === undefined)
      throw new Error(`the kind ${JSON.stringify(describedObject?.kind ?? "")} is not known`);
    const resource = qualifiedPlural(kind);
    // A Namespace is always the autoscaler's own, whatever its name.
    const owner = resource === "namespaces" ? ["metrics"] : [resource, describedObject.name];
    const query = { metricLabelSelector: formatSelector(metric.selector ?? {}) };
    const items = await this.#items(customApi, [namespace, ...owner, metric.name], query);
    if (items.length > 1) throw new Error(`the adapter returned ${items.length} values for one object`);
    return { value: valueOf(items[0]) };
  }

  async #external({ metric }: CustomMetricSource, namespace: string): Promise<MetricReading> {
    const query = { labelSelector: formatSelector(metric.selector ?? {}) };
    const items = await this.#items(externalApi, [namespace, metric.name], query);
    return { value: items.reduce<number>((sum, item) => sum + valueOf(item), 0) };
  }

  /** At least one item. `segments` begin with the namespace. */
  async #items(
    api: typeof customApi,
    segments: readonly string[],
    query: Readonly<Record<string, string>>,
  ): Promise<readonly unknown[]> {
    const search = new URLSearchParams(Object.entries(query).filter(([, value]) => value !== "")).toString();
    const rest = `namespaces/${pathOf(segments)}${search === "" ? "" : `?${search}`}`;
    const timeout = AbortSignal.timeout(timeoutMs);
    const signal = AbortSignal.any([this.#context.signal, timeout]);
    try {
      const spec = await this.#apiService(api, signal);
      const list = await requestJson(await this.#proxy.backends(spec, signal), {
        path: `/apis/${api.group}/${textAt(spec, "version")}/${rest}`,
        headers: { ...identityHeaders(autoscalerUser, spec), accept: "application/json" },
        signal,
        timeoutMs,
      });
      if (listAt(list, "items").length === 0) throw new Error(`${api.group} returned no values`);
      return listAt(list, "items");
    } catch (error) {
      if (!timeout.aborted) throw error;
      throw new Error(`${api.group} did not answer within ${timeoutMs} ms`, { cause: error });
    }
  }

  async #apiService({ group, versions }: typeof customApi, signal: AbortSignal): Promise<Json> {
    const kind = builtinKind("apiregistration.k8s.io", "APIService");
    for (const version of versions) {
      const spec = mapAt((await this.#store.get(kind, "", `${version}.${group}`, { signal }))?.object, "spec");
      if (isMap(spec["service"])) return spec;
    }
    throw new Error(`no APIService serves ${group}`);
  }
}
