import { builtinKind } from "../kinds/builtin.ts";
import { bindPod, evictPod } from "./pod-changes.ts";
import type { PodMetrics } from "./pod-metrics.ts";
import type { PodStreams } from "./pod-streams.ts";
import { type Endpoints, serveProxy } from "./proxy.ts";
import { type ResourceCall, type ResourceDependencies, Resources, targetOf } from "./resources.ts";
import { serveReview } from "./reviews.ts";
import { serveScale } from "./scale.ts";
import { serveTokenRequest } from "./service-account-tokens.ts";
import { methodNotAllowed } from "../api/status.ts";
import { type KubeObject, textAt } from "../api/object.ts";
import { flag } from "../api/request-info.ts";
import { fenceStream } from "../write/project-fence.ts";

type Route = (call: ResourceCall) => Promise<void>;

/** Subresources whose body is the whole object. */
const wholeObjectSubresources = new Set(["", "status", "finalize", "approval", "ephemeralcontainers", "resize"]);

const reviewGroups = new Set(["authentication.k8s.io", "authorization.k8s.io"]);

/** The object that admission sees for a connection to a pod or Service; undefined for other requests. */
function connectOptions({ info, kind, exchange: { query } }: ResourceCall): KubeObject | undefined {
  const type = kind.subresources.find(({ name }) => name === info.subresource)?.type?.kind;
  if (type === undefined || !type.endsWith("Options")) return undefined;
  const options = { apiVersion: "v1", kind: type, metadata: {} };
  if (info.subresource === "proxy") return { ...options, path: `/${info.rest.join("/")}` };
  if (info.subresource === "portforward") return options;
  const flags = ["stdin", "stdout", "stderr", "tty"].map((name) => [name, flag(query, name)] as const);
  return {
    ...options,
    ...Object.fromEntries(flags),
    container: query.get("container") ?? "",
    command: query.getAll("command"),
  };
}

/** Routes a resource request to the generic handlers or to a subresource's. */
export function resourceRoutes(options: {
  readonly parts: ResourceDependencies;
  readonly streams: PodStreams;
  readonly endpoints: Endpoints;
  readonly metrics: PodMetrics;
  readonly nodeProxy: Route;
  /** Applies the access rules that depend on the object. */
  readonly guard: (call: ResourceCall) => Promise<ResourceCall>;
}): Route {
  const { parts, streams, endpoints, metrics, nodeProxy, guard } = options;
  const resources = new Resources(parts);
  const pods = builtinKind("", "Pod");
  const bindingType = { group: "", version: "v1", kind: "Binding" };
  const bind: Route = async (call) => {
    const binding = await parts.reader.plain(call.exchange, bindingType);
    await bindPod({ ...call, kind: pods }, call.info.name || textAt(binding, "metadata", "name"), binding, parts);
  };
  const routes: Readonly<Record<string, Route>> = {
    attach: (call) => streams.attach(call),
    binding: bind,
    eviction: (call) => evictPod(call, parts),
    exec: (call) => streams.exec(call),
    log: (call) => streams.log(call),
    portforward: (call) => streams.portForward(call),
    proxy: (call) => (call.kind.kind === "Node" ? nodeProxy(call) : serveProxy(call, parts.store, endpoints)),
    scale: (call) => serveScale(call, parts),
    token: (call) => serveTokenRequest(call, parts),
  };
  return async (authorized) => {
    const call = await guard(authorized);
    const { info, kind } = call;
    const { subresource } = info;
    if (subresource === "" && reviewGroups.has(kind.group)) return serveReview(call, parts);
    if (subresource === "" && kind.type === "core.v1.Binding") return bind(call);
    if (kind.group === "metrics.k8s.io") return metrics.serve(call);
    const own = kind.subresources.find(({ name }) => name === subresource);
    const isPassedOn = subresource === "proxy" && info.verb === "options";
    if (own !== undefined && !own.verbs.includes(info.verb) && !isPassedOn) throw methodNotAllowed();
    if (wholeObjectSubresources.has(subresource)) return resources.serve(call);
    const route = routes[subresource];
    if (route === undefined) throw methodNotAllowed();
    const object = connectOptions(call);
    if (object !== undefined) {
      await parts.admission.review({ target: targetOf(call), operation: "CONNECT", object, isDryRun: false });
      await fenceStream(parts.store, call.exchange);
    }
    return route(call);
  };
}
