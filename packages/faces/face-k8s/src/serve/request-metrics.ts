import type { MetricsText } from "@revoada/workload/internal/controller";
import type { RequestInfo } from "../api/request-info.ts";
import type { KindRegistry } from "../kinds/registry.ts";

/** The usual objectives are read at 1, 5 and 30 s. */
const bounds = [0.005, 0.025, 0.05, 0.1, 0.2, 0.5, 1, 2, 5, 10, 30, 60, Infinity];
/** Beyond this, new combinations of labels are counted without their resource. */
const maxSeries = 500;

const verbs = new Map(
  Object.entries({
    ...{
      get: "GET",
      head: "GET",
      list: "LIST",
      watch: "WATCH",
      create: "POST",
      post: "POST",
      update: "PUT",
      put: "PUT",
    },
    ...{ patch: "PATCH", delete: "DELETE", deletecollection: "DELETE" },
  }),
);
const connections = new Set(["attach", "exec", "log", "portforward", "proxy"]);
const namedPaths = new Set(["/healthz", "/livez", "/readyz", "/version", "/metrics"]);
const unnamed = { component: "apiserver", group: "", version: "", resource: "", subresource: "", scope: "" };

type Labels = Readonly<typeof unnamed & { verb: string }>;

interface Series {
  readonly labels: Labels;
  readonly byCode: Map<number, number>;
  readonly byBound: number[];
  seconds: number;
}

/** Counts requests as kube-apiserver does. Labels hold only what the server defines, never the text of a request. */
export class RequestMetrics {
  readonly #registry: Pick<KindRegistry, "byPlural">;
  readonly #series = new Map<string, Series>();
  readonly #longRunning = new Set<RequestInfo>();
  readonly #inFlight = { readOnly: 0, mutating: 0 };

  constructor(registry: Pick<KindRegistry, "byPlural">) {
    this.#registry = registry;
  }

  /** Returns the function to call at the request's end. Watches and streams have no latency. */
  begin(info: RequestInfo, isLong: boolean): (code: number, seconds: number) => void {
    const kind = info.verb === "get" || info.verb === "list" ? "readOnly" : "mutating";
    if (isLong) this.#longRunning.add(info);
    else this.#inFlight[kind] += 1;
    return (code, seconds) => {
      // Strangers must not use up the series.
      const series = this.#seriesOf(this.#labelsOf(info, code === 401 || code === 403));
      series.byCode.set(code, (series.byCode.get(code) ?? 0) + 1);
      if (isLong) return void this.#longRunning.delete(info);
      this.#inFlight[kind] -= 1;
      const bucket = bounds.findIndex((bound) => seconds <= bound);
      series.byBound[bucket] = (series.byBound[bucket] ?? 0) + 1;
      series.seconds += seconds;
    };
  }

  addTo(page: MetricsText): void {
    for (const [kind, count] of Object.entries(this.#inFlight))
      page.with({ request_kind: kind })("apiserver_current_inflight_requests", count);
    const running = Array.from(this.#longRunning, (info) => this.#labelsOf(info, false));
    for (const same of Map.groupBy(running, (labels) => Object.values(labels).join()).values())
      page.with(same[0])("apiserver_longrunning_requests", same.length);
    for (const { labels, byCode, byBound, seconds } of this.#series.values()) {
      for (const [code, count] of byCode)
        page.with({ ...labels, code: String(code) })("apiserver_request_total", count);
      if (byBound.length === 0) continue;
      for (const name of ["apiserver_request_duration_seconds", "apiserver_request_sli_duration_seconds"]) {
        let count = 0;
        for (const [index, bound] of bounds.entries())
          page.with({ ...labels, le: bound === Infinity ? "+Inf" : String(bound) })(
            `${name}_bucket`,
            (count += byBound[index] ?? 0),
          );
        page.with(labels)(`${name}_sum`, seconds);
        page.with(labels)(`${name}_count`, count);
      }
    }
  }

  #labelsOf(info: RequestInfo, isRefused: boolean): Labels {
    const verb = verbs.get(info.verb) ?? "other";
    if (isRefused) return { ...unnamed, verb };
    if (info.type === "path") return { ...unnamed, verb, subresource: namedPaths.has(info.path) ? info.path : "" };
    const { group, version, resource, subresource } = info;
    const kind = this.#registry.byPlural(group, version, resource);
    if (kind === undefined || (subresource !== "" && !kind.subresources.some(({ name }) => name === subresource)))
      return { ...unnamed, verb };
    const scope = info.name !== "" || verb === "POST" ? "resource" : info.namespace === "" ? "cluster" : "namespace";
    return {
      ...unnamed,
      group,
      version,
      resource,
      subresource,
      scope,
      verb: connections.has(subresource) ? "CONNECT" : verb,
    };
  }

  #seriesOf(labels: Labels): Series {
    const key = Object.values(labels).join();
    const known = this.#series.get(key);
    if (known !== undefined) return known;
    if (this.#series.size >= maxSeries && labels.resource !== "")
      return this.#seriesOf({ ...unnamed, verb: labels.verb });
    const series = { labels, byCode: new Map<number, number>(), byBound: [], seconds: 0 };
    this.#series.set(key, series);
    return series;
  }
}
