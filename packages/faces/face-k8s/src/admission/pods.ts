import {
  admissionGate,
  completePod,
  defaultAccount,
  limitRangeRefusal,
  type RuntimeChoice,
  serviceAccountNameOf,
} from "@revoada/workload/internal/controller";
import { historyPointAnnotation, isBuiltInRuntime } from "@revoada/workload/internal/objects";
import type { Pod } from "@revoada/workload/objects";
import { at, copy, equal, type KubeObject, listAt, textAt, typed, untyped } from "../api/object.ts";
import { forbiddenStatus } from "../api/status.ts";
import type { Cluster } from "../cluster.ts";
import { builtinKind } from "../kinds/builtin.ts";
import { resourceName } from "../kinds/kind.ts";
import type { WriteTarget } from "../write/target.ts";
import type { AdmissionPlugin } from "./admission.ts";
import { setDefaultClass } from "./default-class.ts";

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
async function runtimeChoice(cluster: Cluster, pod: KubeObject, { signal }: WriteTarget): Promise<RuntimeChoice> {
  const name = textAt(pod, "spec", "runtimeClassName");
  const found = name === "" ? undefined : await cluster.store.get(builtinKind("node.k8s.io", "RuntimeClass"), "", name);
  const asksForPoint = at(pod, "metadata", "annotations", historyPointAnnotation) !== undefined;
  const needsNodes = asksForPoint || (name !== "" && found === undefined && !isBuiltInRuntime(name));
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
        runtime: await runtimeChoice(cluster, object, target),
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

/** Gives a new claim or Ingress without a class the newest default class. */
export function defaultClassRule(cluster: Cluster): AdmissionPlugin {
  return {
    async mutate({ target, operation, object }) {
      if (operation !== "CREATE") return;
      await setDefaultClass(target.kind, object, async (classes) =>
        (await cluster.store.list(classes, target.signal)).objects.map((found) => found.object),
      );
    },
  };
}
