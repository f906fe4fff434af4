import {
  completePod,
  defaultAccount,
  limitRangeRefusal,
  type RuntimeChoice,
  serviceAccountNameOf,
} from "@revoada/workload/admission";
import { admissionGate } from "@revoada/workload/controller";
import { choosesVolume, isDefaultClass, localClass, statedClassOf } from "@revoada/workload/conventions";
import { isBuiltInRuntime, type Pod } from "@revoada/workload/objects";
import { at, copy, equal, type KubeObject, listAt, mapAt, textAt, typed, untyped } from "../api/object.ts";
import { forbiddenStatus } from "../api/status.ts";
import type { Cluster } from "../cluster.ts";
import { builtinKind } from "../kinds/builtin.ts";
import { resourceName } from "../kinds/kind.ts";
import type { WriteTarget } from "../write/target.ts";
import type { AdmissionPlugin } from "./admission.ts";

export const podType = "core.v1.Pod";
const claimType = "core.v1.PersistentVolumeClaim";

export function refuse({ kind, name }: WriteTarget, reason: string | undefined): void {
  if (reason !== undefined) throw forbiddenStatus(resourceName(kind), name, reason);
}

/** True for a controller's pod that webhooks and policies have not admitted yet. */
export function awaitsAdmission(pod: unknown): boolean {
  return listAt(pod, "spec", "schedulingGates").some((gate) => textAt(gate, "name") === admissionGate);
}

/** Reads from the store, because a pod often follows its class at once. */
async function runtimeChoice(cluster: Cluster, name: string, { signal }: WriteTarget): Promise<RuntimeChoice> {
  const found = name === "" ? undefined : await cluster.store.get(builtinKind("node.k8s.io", "RuntimeClass"), "", name);
  const needsNodes = name !== "" && found === undefined && !isBuiltInRuntime(name);
  const nodes = needsNodes ? (await cluster.store.list(builtinKind("", "Node"), signal)).objects : [];
  return { runtimeClass: found && typed(found.object), nodes: () => nodes.map(({ object }) => typed(object)) };
}

/** Adds the service account, its token, the priority, the RuntimeClass's settings and default resources to a new pod. */
export function podDefaultsRule(cluster: Cluster): AdmissionPlugin {
  return {
    async mutate({ target, operation, object }) {
      const { kind, namespace } = target;
      if (kind.type !== podType || operation !== "CREATE" || listAt(object, "spec", "containers").length === 0)
        return undefined;
      const pod: Pod = typed(object);
      const name = serviceAccountNameOf(pod);
      const account = await cluster.find("ServiceAccount", namespace, name);
      const completed = completePod(pod, {
        account: (account && typed(account)) ?? (name === "default" ? defaultAccount : undefined),
        priorityClasses: [...cluster.priorities.all()].map(typed),
        limitRanges: cluster.limitRanges.inNamespace(namespace).map(typed),
        runtime: await runtimeChoice(cluster, textAt(object, "spec", "runtimeClassName"), target),
      });
      return "refusal" in completed ? refuse(target, completed.refusal) : copy(untyped(completed.pod));
    },
  };
}

/** Enforces LimitRanges on pods and claims. */
export function limitRangeRule({ limitRanges }: Cluster): AdmissionPlugin {
  return {
    validate({ target, operation, object, previous }) {
      const { kind, namespace, subresource } = target;
      const isSized =
        (kind.type === podType && subresource === (operation === "CREATE" ? "" : "resize")) ||
        (kind.type === claimType && !equal(at(object, "spec", "resources"), at(previous, "spec", "resources")));
      if (isSized && object !== undefined)
        refuse(target, limitRangeRefusal(typed(object), limitRanges.inNamespace(namespace).map(typed)));
    },
  };
}

const defaultClasses: Readonly<Record<string, readonly [group: string, kind: string, field: string]>> = {
  [claimType]: ["storage.k8s.io", "StorageClass", "storageClassName"],
  "networking.v1.Ingress": ["networking.k8s.io", "IngressClass", "ingressClassName"],
};

/** Gives a new claim or Ingress without a class the newest default class. */
export function defaultClassRule(cluster: Cluster): AdmissionPlugin {
  return {
    async mutate({ target, operation, object }) {
      const entry = defaultClasses[target.kind.type];
      if (entry === undefined || operation !== "CREATE") return;
      const [group, kind, field] = entry;
      const spec = mapAt(object, "spec");
      if (spec[field] !== undefined || object.metadata.annotations?.["kubernetes.io/ingress.class"] !== undefined)
        return;
      const isClaim = kind === "StorageClass";
      if (isClaim && statedClassOf(typed(object)) !== undefined) return;
      const { objects } = await cluster.store.list(builtinKind(group, kind), target.signal);
      const createdAt = (candidate: KubeObject): string => candidate.metadata.creationTimestamp ?? "";
      const isBuiltIn = ({ metadata }: KubeObject): number => Number(metadata.name === localClass);
      const [newest] = objects
        .map((found) => found.object)
        .filter((one) =>
          isClaim
            ? isDefaultClass(typed(one))
            : one.metadata.annotations?.[`${kind.toLowerCase()}.kubernetes.io/is-default-class`] === "true",
        )
        .toSorted((a, b) => createdAt(b).localeCompare(createdAt(a)) || isBuiltIn(a) - isBuiltIn(b));
      // The built-in class is of no use to a claim that chooses its volume.
      if (isClaim && newest?.metadata.name === localClass && choosesVolume(typed(object))) return;
      if (newest !== undefined) spec[field] = newest.metadata.name;
    },
  };
}
