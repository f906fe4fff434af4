/** Other faces keep pods, Secrets and ConfigMaps in namespaces. Rights in a namespace do not extend to them; rights in the whole cluster do. */
import {
  type Authorizer,
  describeDenial,
  faceOfName,
  faceOfPod,
  type ResourceAttributes,
  type User,
} from "@revoada/workload/internal/controller";
import { type KubeObject, typed } from "../api/object.ts";
import { forbiddenStatus } from "../api/status.ts";
import type { Kind } from "../kinds/kind.ts";
import type { ResourceCall } from "../serve/resources.ts";

const guardedKinds = new Set(["Pod", "Secret", "ConfigMap", "Service"]);
/** As everywhere, these need `create`, also where a WebSocket makes the request a GET. */
const streams = new Set(["attach", "exec", "portforward"]);

/** The face that an object belongs to; undefined for an object of this API. */
export function faceOf({ group, kind }: Pick<Kind, "group" | "kind">, object: KubeObject): string | undefined {
  if (group !== "") return undefined;
  return kind === "Pod" ? faceOfPod(typed(object)) : faceOfName(kind, object.metadata.name ?? "");
}

/** Throws a 403 unless the user may do this in every namespace. */
export function requireClusterWide(authorizer: Authorizer, user: User, wanted: ResourceAttributes, face: string): void {
  const everywhere = { ...wanted, namespace: "" };
  if (authorizer.isAllowed(user, everywhere)) return;
  const reason = `it belongs to the ${face} face, so rights in a namespace are not enough`;
  throw forbiddenStatus(wanted, wanted.name, `${reason}: ${describeDenial(user, everywhere)}`);
}

/** Refuses a request for a face's object if the user has the right only in its namespace. Lists, watches and proxies of such a user get `hides`. */
export function faceObjectGuard(
  authorizer: Authorizer,
  findPod: (namespace: string, name: string) => Promise<KubeObject | undefined>,
): (call: ResourceCall) => Promise<ResourceCall> {
  return async (call) => {
    const { kind, info, exchange } = call;
    if (kind.group !== "" || !guardedKinds.has(kind.kind)) return call;
    const isProxy = info.subresource === "proxy";
    if (kind.kind === "Service" && !isProxy) return call;
    const wanted = streams.has(info.subresource) ? { ...info, verb: "create" } : info;
    if (authorizer.isAllowed(exchange.user, { ...wanted, namespace: "" })) return call;
    const reached = isProxy ? { group: "", kind: "Pod" } : kind;
    if (info.isItem && !isProxy) {
      const pod = kind.kind === "Pod" ? await findPod(info.namespace, info.name) : undefined;
      const face = pod === undefined ? faceOfName(kind.kind, info.name) : faceOf(kind, pod);
      if (face !== undefined) requireClusterWide(authorizer, exchange.user, wanted, face);
    }
    return { ...call, hides: (object) => faceOf(reached, object) !== undefined };
  };
}
