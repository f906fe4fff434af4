import type { Duplex } from "node:stream";
import { matchesLabels } from "@revoada/workload";
import { at, type KubeObject, listAt, mapAt, textAt } from "../api/object.ts";
import { badRequest, methodNotAllowed, notFound, StatusError } from "../api/status.ts";
import { forward, secure } from "../http/backend.ts";
import { type Kind, resourceName } from "../kinds/kind.ts";
import type { Store } from "../store/store.ts";
import { agentDuplex } from "../stream/agent-duplex.ts";
import { hasCondition } from "../print/format.ts";
import type { Caller, PodStreams } from "./pod-streams.ts";
import type { ResourceCall } from "./resources.ts";

interface Target {
  readonly isSecure: boolean;
  readonly name: string;
  /** A number or a name; empty for the first one. */
  readonly port: string;
}

/** `name`, `name:port` or `scheme:name:port`. */
function targetOf(text: string): Target {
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
  readonly #pods: Kind;
  readonly #streams: PodStreams;

  constructor(store: Store, pods: Kind, streams: PodStreams) {
    this.#store = store;
    this.#pods = pods;
    this.#streams = streams;
  }

  async toPod(caller: Caller, pod: KubeObject, port: string): Promise<Duplex> {
    return agentDuplex(await this.#streams.connect(caller, pod, podPort(pod, port)));
  }

  /** Connects to a pod that is ready. `wanted`: a port of the service by its number or name; empty for the first one. */
  async toService(caller: Caller, service: KubeObject, wanted: string, hides?: ResourceCall["hides"]): Promise<Duplex> {
    const { name = "", namespace = "" } = service.metadata;
    const ports = listAt(service, "spec", "ports");
    const port =
      wanted === ""
        ? ports[0]
        : ports.find((one) => textAt(one, "name") === wanted || String(at(one, "port")) === wanted);
    const selector = mapAt(service, "spec", "selector") as Record<string, string>;
    const { objects } = await this.#store.list(this.#pods, caller.signal, namespace);
    const pod = objects.find(
      ({ object }) =>
        Object.keys(selector).length > 0 &&
        hides?.(object) !== true &&
        matchesLabels({ matchLabels: selector }, object.metadata.labels) &&
        object.metadata.deletionTimestamp === undefined &&
        hasCondition(object["status"], "Ready"),
    )?.object;
    if (pod === undefined || port === undefined) throw unavailable(name);
    return this.toPod(caller, pod, String(at(port, "targetPort") ?? at(port, "port")));
  }
}

/** Serves the `proxy` subresource of pods and Services. */
export class Proxy {
  readonly #store: Store;
  readonly #endpoints: Endpoints;

  constructor(store: Store, endpoints: Endpoints) {
    this.#store = store;
    this.#endpoints = endpoints;
  }

  async serve({ exchange, info, kind, hides }: ResourceCall): Promise<void> {
    if (kind.kind === "Node") throw methodNotAllowed();
    const { name, port, isSecure } = targetOf(info.name);
    const found = await this.#store.get(kind, info.namespace, name, { signal: exchange.signal });
    if (found === undefined || (kind.kind === "Pod" && hides?.(found.object))) throw notFound(resourceName(kind), name);
    const connection =
      kind.kind === "Pod"
        ? await this.#endpoints.toPod(exchange, found.object, port)
        : await this.#endpoints.toService(exchange, found.object, port, hides);
    const trailingSlash = info.rest.length > 0 && exchange.path.endsWith("/") ? "/" : "";
    const path = `/${info.rest.map(encodeURIComponent).join("/")}${trailingSlash}${exchange.url.slice(exchange.path.length)}`;
    // Like kube-apiserver, do not verify the pod's certificate: no name or authority is known for it.
    await forward(exchange, isSecure ? secure(connection, { rejectUnauthorized: false }) : connection, path, {
      host: "localhost",
    });
  }
}

/** The number of a container's port that is given by number or by name. */
function podPort(pod: KubeObject, wanted: string): number {
  const ports = listAt(pod, "spec", "containers").flatMap((container) => listAt(container, "ports"));
  const found = wanted === "" ? ports[0] : ports.find((port) => textAt(port, "name") === wanted);
  const number = /^\d+$/.test(wanted) ? Number(wanted) : at(found, "containerPort");
  return typeof number === "number" ? number : 80;
}
