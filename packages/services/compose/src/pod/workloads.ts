import {
  type Deployment,
  healthTimingsAnnotation,
  type Job,
  type PodTemplateSpec,
  restartAnnotation,
  singletonAnnotation,
} from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";
import type { Context } from "../context.ts";
import { digest } from "../names.ts";
import {
  labelsOf,
  membersOf,
  metadataOf,
  podOwnerOf,
  replicasOf,
  type Service,
  startsFirst,
  usesHostNetwork,
} from "../project.ts";
import type { Storage } from "../storage/storage.ts";
import { healthCheckOf } from "./container.ts";
import { isOneShot, relationsOf, restartOf, restartPolicyOf } from "./lifetime.ts";
import { PodParts } from "./pod-parts.ts";
import { scheduled } from "./schedule.ts";
import { templateOf } from "./template.ts";

/** Changes with the templates of {@link restartsWith}. */
const restartsWithAnnotation = "compose.revoada.dev/restarts-with";
const defaultAttempts = 6;

function annotated({ metadata, spec }: PodTemplateSpec, key: string, value: string): PodTemplateSpec {
  return { metadata: { ...metadata, annotations: { ...metadata?.annotations, [key]: value } }, spec };
}

/** Whether a new pod must wait for the end of the old one, as under Compose. */
function stopsFirst(context: Context, service: Service, { mounts }: Storage): boolean {
  const deploy = service.fields.child("deploy");
  if ((deploy.text("mode") ?? "replicated") !== "replicated") deploy.warn("mode", "has no effect: it is for Swarm");
  const owner = podOwnerOf(context, service);
  const replicas = replicasOf(service);
  if (
    owner !== service &&
    (replicas !== replicasOf(owner) || isOneShot(context, service) !== isOneShot(context, owner))
  )
    service.fields.refuse(
      "network_mode",
      `puts it into the pod of ${owner.name}, so both must run as long and as often`,
    );
  const written = mounts.filter((mount) => mount.service === service && !mount.isReadOnly);
  const unshared = written.find(({ place }) => place?.type === "claim" && place.settingsPrefix !== undefined);
  if (unshared !== undefined && replicas > 1)
    context.report.refuse(
      unshared.origin,
      `${replicas} replicas would write to ${unshared.volume}. If the app allows that, give the volume nfs or a claim of yours`,
    );
  const hasData = written.some(({ place }) => ["claim", "host", "nfs"].includes(place?.type ?? ""));
  const isExclusive = hasData || usesHostNetwork(service);
  if (startsFirst(service) && isExclusive)
    deploy.warn("update_config.order", "has no effect: two versions must not share data or a host's ports");
  return isExclusive || !startsFirst(service);
}

/** The dependencies whose update replaces this service too. */
function restartsWith({ fields }: Service): readonly string[] {
  return [...fields.named("depends_on")].flatMap(([name, wait]) => (wait.flag("restart") ? name : []));
}

function jobOf(context: Context, service: Service, template: PodTemplateSpec): Job {
  const { when = "no", maxAttempts = defaultAttempts } = restartPolicyOf(service);
  if (!["no", "on-failure"].includes(when))
    service.fields.warn("restart", `${when} acts as on-failure in a one-shot service`);
  return {
    apiVersion: "batch/v1",
    kind: "Job",
    metadata: { ...metadataOf(context, service.objectName, service), annotations: relationsOf(context, service) },
    spec: {
      completions: replicasOf(service),
      parallelism: replicasOf(service),
      backoffLimit: when === "no" ? 0 : maxAttempts,
      // The loss of its machine is no failure of the program.
      podFailurePolicy: {
        rules: [{ action: "Ignore", onPodConditions: [{ type: "DisruptionTarget", status: "True" }] }],
      },
      template: { ...template, spec: { ...template.spec, restartPolicy: "Never" } },
    },
  };
}

function healthTimingsOf(members: readonly Service[]): string | undefined {
  const stated = members.map(({ objectName, fields }) => [objectName, healthCheckOf(fields).timings]);
  return stated.some(([, timings]) => timings) ? JSON.stringify(Object.fromEntries(stated)) : undefined;
}

function deploymentOf(context: Context, service: Service, plain: PodTemplateSpec): Deployment {
  const timings = healthTimingsOf(membersOf(context, service));
  const template = timings === undefined ? plain : annotated(plain, healthTimingsAnnotation, timings);
  const annotations = {
    ...relationsOf(context, service),
    [restartAnnotation]: restartOf(context, service),
    // Commands read them here, because `up` does not replace a pod of an earlier release only to give it these.
    ...(timings !== undefined && { [healthTimingsAnnotation]: timings }),
  };
  return {
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata: { ...metadataOf(context, service.objectName, service), annotations },
    spec: {
      replicas: replicasOf(service),
      selector: { matchLabels: labelsOf(context, service) },
      // Singletons never overlap. Unlike Recreate, this pulls the image before it stops one.
      strategy: { type: "RollingUpdate" },
      // Earlier revisions name Secrets that up deletes.
      revisionHistoryLimit: 0,
      template,
    },
  };
}

/** Undefined for a job that only `run` starts, unless this is for that. */
function workloadOf(context: Context, owner: Service, template: PodTemplateSpec): Deployment | Job | undefined {
  if (!isOneShot(context, owner)) return deploymentOf(context, owner, template);
  const job = jobOf(context, owner, template);
  if (!owner.isJob) return job;
  return scheduled(job, owner.fields) ?? (context.options.isOneOff ? job : undefined);
}

/** The Secrets of these pods, then their Deployments and Jobs. */
export function workloadsOf(
  context: Context,
  owners: readonly Service[],
  storage: Storage,
): readonly KubernetesObject[] {
  const secrets: KubernetesObject[] = [];
  const workloads: KubernetesObject[] = [];
  const digests = new Map<string, string>();
  for (const owner of owners) {
    const members = membersOf(context, owner);
    const parts = new PodParts(context, owner);
    let template = templateOf(context, owner, storage, parts);
    const isSingleton = members.map((service) => stopsFirst(context, service, storage)).includes(true);
    if (isSingleton) template = annotated(template, singletonAnnotation, "true");
    const followed = members.flatMap(restartsWith).flatMap((name) => digests.get(name) ?? []);
    if (followed.length > 0) template = annotated(template, restartsWithAnnotation, digest(followed));
    for (const { name } of members) digests.set(name, digest(template));
    const workload = workloadOf(context, owner, template);
    if (workload === undefined) continue;
    secrets.push(...parts.secrets);
    workloads.push(workload);
  }
  return [...secrets, ...workloads];
}
