import { withDefaults } from "../../defaults/with-defaults.ts";
import { controllerReference } from "../../helpers/objects.ts";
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
