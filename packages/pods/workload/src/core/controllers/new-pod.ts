import { withDefaults } from "../../defaults/with-defaults.ts";
import { controllerReference, refTo } from "../../helpers/objects.ts";
import { qosClassOf } from "../../helpers/qos-class.ts";
import type { KubernetesObject, ObjectMeta } from "../../types/meta.ts";
import type { Pod, PodTemplateSpec } from "../../types/pod.ts";
import { type Moment, newIdentity } from "./plan.ts";

/** A new pod with its defaults, its service account and the phase `Pending`. */
export function pendingPod(pod: Pod): Pod {
  const completed = withDefaults(pod);
  const { serviceAccountName = "default" } = completed.spec;
  const spec = { ...completed.spec, serviceAccountName, serviceAccount: serviceAccountName };
  const metadata = { generation: 1, ...completed.metadata };
  return { ...completed, metadata, spec, status: { phase: "Pending", qosClass: qosClassOf({ spec }) } };
}

/** A new pod would replace a running one of its name. Among 1,000 random suffixes, two are equal with a chance of 3 %. */
function freeName(prefix: string, namespace: string | undefined, moment: Moment): string {
  for (;;) {
    const name = `${prefix}${moment.suffix()}`;
    if (moment.dependents?.get(refTo({ apiVersion: "v1", kind: "Pod" }, name, namespace)) === undefined) return name;
  }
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
  const { generateName = `${name.slice(0, 57)}-` } = metadata;
  return pendingPod({
    apiVersion: "v1",
    kind: "Pod",
    metadata: {
      name: metadata.name ?? freeName(generateName, namespace, moment),
      generateName,
      ...newIdentity(moment, namespace),
      ...(labels === undefined ? {} : { labels }),
      ...(annotations === undefined ? {} : { annotations }),
      ...(finalizers === undefined ? {} : { finalizers }),
      ownerReferences: [controllerReference(owner)],
      ...metadata,
    },
    spec: template.spec,
  });
}
