import { withDefaults } from "../../defaults/with-defaults.ts";
import { controllerReference } from "../../helpers/objects.ts";
import { timestamp } from "../../helpers/time.ts";
import { parseQuantity } from "../../helpers/quantity.ts";
import type { Container } from "../../types/container.ts";
import type { KubernetesObject, ObjectMeta } from "../../types/meta.ts";
import type { Pod, PodStatus, PodTemplateSpec } from "../../types/pod.ts";
import type { Moment } from "./plan.ts";

const computeResources = ["cpu", "memory"] as const;

function hasEqualLimits({ resources = {} }: Container): boolean {
  return computeResources.every((name) => {
    const limit = parseQuantity(resources.limits?.[name]);
    return limit !== undefined && limit === parseQuantity(resources.requests?.[name] ?? resources.limits?.[name]);
  });
}

function hasNoResources({ resources = {} }: Container): boolean {
  return computeResources.every(
    (name) => !parseQuantity(resources.limits?.[name]) && !parseQuantity(resources.requests?.[name]),
  );
}

/** `Guaranteed` if all limits equal their requests, `BestEffort` if there are none, else `Burstable`. */
export function qosClassOf({ spec }: Pick<Pod, "spec">): NonNullable<PodStatus["qosClass"]> {
  const containers = [...spec.containers, ...(spec.initContainers ?? [])];
  if (containers.every(hasNoResources)) return "BestEffort";
  return containers.every(hasEqualLimits) ? "Guaranteed" : "Burstable";
}

/** A new pod with its defaults, its service account and the phase `Pending`. */
export function pendingPod(pod: Pod): Pod {
  const completed = withDefaults(pod);
  const { serviceAccountName = "default" } = completed.spec;
  const spec = { ...completed.spec, serviceAccountName, serviceAccount: serviceAccountName };
  const metadata = { generation: 1, ...completed.metadata };
  return { ...completed, metadata, spec, status: { phase: "Pending", qosClass: qosClassOf({ spec }) } };
}

/** A new pod controlled by `owner`, by default named after it with a random suffix. */
export function podFromTemplate(
  template: PodTemplateSpec,
  owner: KubernetesObject,
  moment: Moment,
  metadata: Partial<ObjectMeta> = {},
): Pod {
  const { labels, annotations, finalizers } = template.metadata ?? {};
  const { name, namespace } = owner.metadata;
  const generateName = `${name.slice(0, 57)}-`;
  return pendingPod({
    apiVersion: "v1",
    kind: "Pod",
    metadata: {
      name: `${generateName}${moment.suffix()}`,
      generateName,
      ...(namespace === undefined ? {} : { namespace }),
      uid: moment.uid(),
      creationTimestamp: timestamp(moment.wallMs),
      ...(labels === undefined ? {} : { labels }),
      ...(annotations === undefined ? {} : { annotations }),
      ...(finalizers === undefined ? {} : { finalizers }),
      ownerReferences: [controllerReference(owner)],
      ...metadata,
    },
    spec: template.spec,
  });
}
