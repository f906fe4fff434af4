/** Some tools assume it, whatever a Node's `daemonEndpoints` say. */
export const kubeletPort = 10_250;

/** The gossip key of the `host:port` at which a node serves its pages. */
export const metricsFact = "kubelet";

/** The content type of Prometheus' text format. */
export const metricsType = "text/plain; version=0.0.4; charset=utf-8";

const metrics = { type: metricsType, subresources: ["metrics"] };

/** The paths of the agent call `metrics`. As in kubelet, the right to `get` any of these subresources of the Node opens one. */
export const nodePages: ReadonlyMap<string, { readonly type: string; readonly subresources: readonly string[] }> =
  new Map([
    ["/metrics", metrics],
    ["/metrics/cadvisor", metrics],
    ["/metrics/probes", metrics],
    ["/metrics/resource", metrics],
    ["/metrics/slis", metrics],
    ["/stats/summary", { type: "application/json", subresources: ["stats"] }],
    ["/healthz", { type: "text/plain; charset=utf-8", subresources: ["healthz", "proxy"] }],
  ]);
