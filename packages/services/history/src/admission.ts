/** A rollback writes to the catalog, past the API. So it asks the admission of today about the objects of then, before anything stops. */
import { codec, idOf } from "@revoada/backup/internal";
import type { CatalogObject, FaceControllerContext } from "@revoada/fabric";
import { matchesSelector, podAccessKey } from "@revoada/fabric/internal";
import { objectCatalog } from "@revoada/fabric/objects";
import {
  admissionGroup,
  type AdmissionModule,
  admitPod,
  cachedLister,
  type ControllerWrite,
  type ObjectLister,
} from "@revoada/workload/internal/controller";
import type { Requester } from "@revoada/workload/internal/objects";
import { controllerReference, type KubernetesObject, type Pod } from "@revoada/workload/objects";
import { isPod, isWorkload, type Objects } from "./core/kinds.ts";
import { keyOf, serviceOf } from "./core/names.ts";
import type { Plan } from "./core/plan.ts";
import { checkQuotas } from "./core/quotas.ts";
import { refuse } from "./core/refusal.ts";
import { replicasOf } from "./core/report.ts";
import type { Job, State } from "./project.ts";
import { listStored, validObjects } from "./reader.ts";

/** For a request that has not come through the API, and so has no user. */
const account = "history-controller";

/** A pod of each workload that starts one, as the controllers would admit it. They would refuse it only once the app is down. */
function admittedPods({ project }: Plan, list: ObjectLister): ReadonlyMap<Pod, number> {
  const withoutQuotas: ObjectLister = (kind, ...rest) => (kind === "ResourceQuota" ? [] : list(kind, ...rest));
  const starting = project.filter(isWorkload).filter((one) => replicasOf(one) > 0);
  const pods = starting.map((workload) => {
    const { name, namespace = "" } = workload.metadata;
    const { metadata, spec } = workload.spec.template;
    const own = { ...metadata, name, namespace, ownerReferences: [controllerReference(workload)] };
    const verdict = admitPod({ apiVersion: "v1", kind: "Pod", metadata: own, spec }, withoutQuotas);
    if ("refusal" in verdict) refuse(`${serviceOf(workload)} could not start: ${verdict.refusal}`);
    return [{ ...verdict.pod, spec: { ...verdict.pod.spec, schedulingGates: [] } }, replicasOf(workload)] as const;
  });
  return new Map(pods);
}

function writesOf(
  { written, deleted }: Plan,
  { stored }: State,
  user: Requester | undefined,
): readonly ControllerWrite[] {
  const before = (object: KubernetesObject): CatalogObject | undefined =>
    stored.find(({ ref }) => ref.kind === object.kind && ref.name === object.metadata.name);
  const writeOf = (object: KubernetesObject, isDeleted: boolean): ControllerWrite => {
    const item = before(object);
    const [former] = validObjects(item ? [item] : []);
    const isKept = item !== undefined && former !== undefined && former.metadata.uid === object.metadata.uid;
    const operation = isDeleted ? "DELETE" : isKept ? "UPDATE" : "CREATE";
    const previous = isKept ? { object: former, revision: item.revision } : undefined;
    return { account, user, steps: [{ operation, subresource: "" }], object, previous };
  };
  // Pods and ReplicaSets only follow their owners.
  const isPrimary = ({ kind }: KubernetesObject): boolean => kind !== "Pod" && kind !== "ReplicaSet";
  return [
    ...written.filter(isPrimary).map((one) => writeOf(one, false)),
    ...deleted.filter(isPrimary).map((one) => writeOf(one, true)),
  ];
}

/** Resolves with the objects that were mutated. A dry run calls no webhook, and neither does a pod that is only tried. */
async function review({ host }: Job, writes: readonly ControllerWrite[], isDryRun: boolean): Promise<Objects> {
  const module = (await host.faces.find(({ admission }) => admission)?.admission?.()) as AdmissionModule | undefined;
  const agents = host.service(podAccessKey)?.agents;
  if (module?.dryRunReviewer === undefined || agents === undefined)
    refuse("the cluster has admission policies or webhooks, and the leader has no face that runs them");
  const end = new AbortController();
  const signal = AbortSignal.any([end.signal, host.signal]);
  const context: FaceControllerContext = { ...host, agents, objects: objectCatalog(host.catalog, codec), signal };
  const trying = module.dryRunReviewer(context, () => undefined);
  const calling = isDryRun ? trying : module.writeReviewer(context);
  const mutated: KubernetesObject[] = [];
  try {
    for (const write of writes) {
      const outcome = await (isPod(write.object) ? trying : calling).review(write);
      if ("refusal" in outcome) refuse(`the cluster refuses the ${keyOf(write.object)}: ${outcome.refusal}`);
      if (outcome.mutated !== undefined && !isPod(write.object)) mutated.push(outcome.mutated);
    }
    return mutated;
  } finally {
    end.abort();
  }
}

/** Rejects with `HISTORY_REFUSED`. Resolves with what policies and webhooks have made of the written objects, by their ids. */
export async function admit(
  job: Job,
  plan: Plan,
  state: State,
  { isDryRun, user }: { readonly isDryRun: boolean; readonly user: Requester | undefined },
): Promise<ReadonlyMap<string, KubernetesObject>> {
  const { host, namespace } = job;
  const rules = await listStored(host, [
    ...["LimitRange", "ResourceQuota", "ServiceAccount"].map((kind) => ({ group: "", kind, namespace })),
    ...["Namespace", "Node"].map((kind) => ({ group: "", kind })),
    ...[admissionGroup, "node.k8s.io", "scheduling.k8s.io"].map((group) => ({ group })),
  ]);
  const list = cachedLister({ list: (selector) => rules.filter(({ ref }) => matchesSelector(selector, ref)) });
  const pods = admittedPods(plan, list);
  checkQuotas([...list("ResourceQuota", undefined, namespace)], state.objects, plan, pods);
  if (!rules.some(({ ref }) => ref.group === admissionGroup)) return new Map();
  const creations = Array.from(pods.keys(), (object): ControllerWrite => {
    const controller = object.metadata.ownerReferences?.[0]?.kind === "Job" ? "job" : "replicaset";
    return { account: `${controller}-controller`, steps: [{ operation: "CREATE", subresource: "" }], object };
  });
  const mutated = await review(job, [...writesOf(plan, state, user), ...creations], isDryRun);
  return new Map(mutated.map((one) => [idOf(one), one]));
}
