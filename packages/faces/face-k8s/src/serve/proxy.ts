import type { ClusterNodes } from "@revoada/fabric";
import { setBounded } from "@revoada/utils";
import { matchesLabels } from "@revoada/workload/objects";
import { apiServerUser } from "../access/system-users.ts";
import { at, type KubeObject, listAt, mapAt, textAt } from "../api/object.ts";
import { badRequest, notFound, StatusError } from "../api/status.ts";
import { type Backend, hostBackends, secured } from "../http/backend.ts";
import { forward } from "../http/forward.ts";
import { builtinKind } from "../kinds/builtin.ts";
import { resourceName } from "../kinds/kind.ts";
import type { Store } from "../store/store.ts";
import { agentDuplex } from "../stream/agent-duplex.ts";
import { hasCondition } from "../print/format.ts";
import type { Caller, PodStreams } from "./pod-streams.ts";
import type { ResourceCall } from "./resources.ts";

const maxServices = 1_024;

interface Target {
  readonly isSecure: boolean;
  readonly name: string;
  /** A number or a name; empty for the first one. */
  readonly port: string;
}

/** `name`, `name:port` or `scheme:name:port`. */
export function targetOf(text: string): Target {
  const parts = text.split(":");
  const [scheme, name, port] = parts.length === 3 ? parts : ["", ...parts];
  if (name === undefined || name === "" || parts.length > 3)
    throw badRequest(`invalid request ${JSON.stringify(text)}`);
  return { isSecure: scheme === "https", name, port: port ?? "" };
}

function unavailable(service: string): StatusError {
  return new StatusError(503, "ServiceUnavailable", `no endpoints available for service ${JSON.stringify(service)}`);
}

/** Finds pods behind services, and connects to them. */
export class Endpoints {
  readonly #store: Store;
  readonly #streams: PodStreams;
  readonly #nodes: Pick<ClusterNodes, "list">;
  /** Counts the requests to each Service, whose pods take turns. */
  readonly #turns = new Map<string, number>();

  constructor(store: Store, streams: PodStreams, nodes: Pick<ClusterNodes, "list">) {
    this.#store = store;
    this.#streams = streams;
    this.#nodes = nodes;
  }

  ofPod({ user }: Caller, pod: KubeObject, port: string): Backend {
    const number = podPort(pod, port);
    return {
      id: `${pod.metadata.uid}:${number}`,
      connect: async (signal) => agentDuplex(await this.#streams.connect({ user, signal }, pod, number)),
    };
  }

  /** Where the cluster itself reaches a Service: at its external name, or at its ready pods. */
  resolve(service: KubeObject, port: number, signal: AbortSignal): Promise<readonly Backend[]> {
    if (textAt(service, "spec", "type") === "ExternalName")
      return hostBackends(textAt(service, "spec", "externalName"), port, signal);
    return this.ofService({ user: apiServerUser, signal }, service, String(port));
  }

  /** The pods that are ready. `wanted`: a port of the service by its number or name; empty for the first one. */
  async ofService(
    caller: Caller,
    service: KubeObject,
    wanted: string,
    hides?: ResourceCall["hides"],
  ): Promise<readonly Backend[]> {
    const { name = "", namespace = "" } = service.metadata;
    const ports = listAt(service, "spec", "ports");
    const port =
      wanted === ""
        ? ports[0]
        : ports.find((one) => textAt(one, "name") === wanted || String(at(one, "port")) === wanted);
    const selector = mapAt(service, "spec", "selector") as Record<string, string>;
    if (port === undefined) throw unavailable(name);
    const { objects } = await this.#store.list(builtinKind("", "Pod"), caller.signal, namespace);
    const listed =
      Object.keys(selector).length > 0 ? undefined : await this.#listed(caller, service, textAt(port, "name"));
    const isSelected = (pod: KubeObject): boolean =>
      listed?.has(textAt(pod, "status", "podIP")) ??
      (matchesLabels({ matchLabels: selector }, pod.metadata.labels) && hasCondition(pod["status"], "Ready"));
    const pods = objects
      .map(({ object }) => object)
      .filter((one) => hides?.(one) !== true && one.metadata.deletionTimestamp === undefined && isSelected(one));
    if (pods.length === 0) throw unavailable(name);
    return this.#inTurn(`${namespace}/${name}`, pods).map((pod) => {
      const target = listed?.get(textAt(pod, "status", "podIP")) ?? at(port, "targetPort") ?? at(port, "port");
      return this.ofPod(caller, pod, String(target));
    });
  }

  /** Pods on silent nodes come last. They are ready until a controller says otherwise, and that write may be the one that waits for this Service. */
  #inTurn(service: string, pods: readonly KubeObject[]): readonly KubeObject[] {
    const turn = (this.#turns.get(service) ?? 0) % pods.length;
    setBounded(this.#turns, service, turn + 1, maxServices);
    const silent = new Set(this.#nodes.list().flatMap(({ name, isAlive }) => (isAlive ? [] : name)));
    const rank = (pod: KubeObject): number => Number(silent.has(textAt(pod, "spec", "nodeName")));
    return [...pods.slice(turn), ...pods.slice(0, turn)].toSorted((one, other) => rank(one) - rank(other));
  }

  /** The ready addresses that Endpoints or EndpointSlices give a Service without a selector, with their number for the named port. */
  async #listed({ signal }: Caller, service: KubeObject, portName: string): Promise<ReadonlyMap<string, number>> {
    const { name = "", namespace = "" } = service.metadata;
    const found = new Map<string, number>();
    const add = (group: unknown, addresses: readonly string[]): void => {
      const port = at(
        listAt(group, "ports").find((one) => textAt(one, "name") === portName),
        "port",
      );
      if (typeof port === "number") for (const address of addresses) if (address !== "") found.set(address, port);
    };
    const endpoints = await this.#store.get(builtinKind("", "Endpoints"), namespace, name, { signal });
    for (const subset of listAt(endpoints?.object, "subsets"))
      add(
        subset,
        listAt(subset, "addresses").map((address) => textAt(address, "ip")),
      );
    const slices = await this.#store.list(builtinKind("discovery.k8s.io", "EndpointSlice"), signal, namespace);
    for (const { object: slice } of slices.objects) {
      if (slice.metadata.labels?.["kubernetes.io/service-name"] !== name) continue;
      const ready = listAt(slice, "endpoints").filter((one) => at(one, "conditions", "ready") !== false);
      add(
        slice,
        ready.flatMap((one) => listAt(one, "addresses").map(String)),
      );
    }
    return found;
  }
}

/** The parts of `/api/v1/namespaces/NAMESPACE/pods/NAME/proxy`, with the empty one before the first slash. */
const prefixSegments = 8;

/** Serves the `proxy` subresource of pods and Services. */
export async function serveProxy(call: ResourceCall, store: Store, endpoints: Endpoints): Promise<void> {
  const { exchange, info, kind, hides } = call;
  const { name, port, isSecure } = targetOf(info.name);
  const found = await store.get(kind, info.namespace, name, { signal: exchange.signal });
  if (found === undefined || (kind.kind === "Pod" && hides?.(found.object))) throw notFound(resourceName(kind), name);
  const prefix = exchange.path.split("/", prefixSegments).join("/");
  const path = exchange.path.slice(prefix.length);
  const query = exchange.url.slice(exchange.path.length);
  // Relative links of the root page resolve only below a slash.
  if (path === "" && info.verb === "get" && !exchange.isUpgrade) {
    exchange.setHeader("location", `${prefix}/${query}`);
    return exchange.sendText(301, "");
  }
  const plain =
    kind.kind === "Pod"
      ? [endpoints.ofPod(exchange, found.object, port)]
      : await endpoints.ofService(exchange, found.object, port, hides);
  // Like kube-apiserver, do not verify the pod's certificate: no name or authority is known for it.
  const backends = isSecure ? secured(plain, "127.0.0.1", { skipVerify: true }) : plain;
  const headers = { host: "localhost", "x-forwarded-uri": exchange.path };
  await forward(exchange, backends, `${path || "/"}${query}`, headers, { prefix, hosts: [headers.host] });
}

/** The number of a container's port that is given by number or by name. */
function podPort(pod: KubeObject, wanted: string): number {
  const ports = listAt(pod, "spec", "containers").flatMap((container) => listAt(container, "ports"));
  const found = wanted === "" ? ports[0] : ports.find((port) => textAt(port, "name") === wanted);
  const number = /^\d+$/.test(wanted) ? Number(wanted) : at(found, "containerPort");
  return typeof number === "number" ? number : 80;
}
