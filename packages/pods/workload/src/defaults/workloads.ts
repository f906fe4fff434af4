import type { DaemonSet, Deployment, ReplicaSet, StatefulSet, StatefulSetSpec } from "../types/apps.ts";
import type { CronJob, Job, JobSpec } from "../types/batch.ts";
import { change, changeEach, fill } from "./fill.ts";
import { withTemplateDefaults } from "./pod.ts";
import { withClaimDefaults } from "./volume.ts";

/** Applies the defaults of a Deployment. */
export function withDeploymentDefaults(deployment: Deployment): Deployment {
  const spec = fill(deployment.spec, { replicas: 1, revisionHistoryLimit: 10, progressDeadlineSeconds: 600 });
  const strategy = fill(spec.strategy ?? {}, { type: "RollingUpdate" });
  const isRolling = strategy.type === "RollingUpdate";
  const rollingUpdate = fill(strategy.rollingUpdate ?? {}, { maxSurge: "25%", maxUnavailable: "25%" });
  return {
    ...deployment,
    spec: {
      ...spec,
      strategy: isRolling ? { ...strategy, rollingUpdate } : strategy,
      template: withTemplateDefaults(spec.template),
    },
  };
}

/** Applies the defaults of a ReplicaSet. */
export function withReplicaSetDefaults(replicaSet: ReplicaSet): ReplicaSet {
  const spec = fill(replicaSet.spec, { replicas: 1 });
  return { ...replicaSet, spec: change(spec, "template", withTemplateDefaults) };
}

/** As in Kubernetes, a type that is named without `rollingUpdate` stays without it. */
function withUpdateStrategy(
  strategy: NonNullable<StatefulSetSpec["updateStrategy"]>,
): NonNullable<StatefulSetSpec["updateStrategy"]> {
  const { type, rollingUpdate } = strategy;
  if (type !== undefined && (type !== "RollingUpdate" || rollingUpdate === undefined)) return strategy;
  return {
    ...strategy,
    type: "RollingUpdate",
    rollingUpdate: fill(rollingUpdate ?? {}, { partition: 0, maxUnavailable: 1 }),
  };
}

/** Applies the defaults of a StatefulSet. */
export function withStatefulSetDefaults(statefulSet: StatefulSet): StatefulSet {
  const spec = fill(statefulSet.spec, { replicas: 1, revisionHistoryLimit: 10, podManagementPolicy: "OrderedReady" });
  const { persistentVolumeClaimRetentionPolicy = {} } = spec;
  return {
    ...statefulSet,
    spec: changeEach(
      {
        ...spec,
        persistentVolumeClaimRetentionPolicy: fill(persistentVolumeClaimRetentionPolicy, {
          whenDeleted: "Retain",
          whenScaled: "Retain",
        }),
        updateStrategy: withUpdateStrategy(spec.updateStrategy ?? {}),
        template: withTemplateDefaults(spec.template),
      },
      "volumeClaimTemplates",
      (claim) => withClaimDefaults({ apiVersion: "v1", kind: "PersistentVolumeClaim", ...claim }),
    ),
  };
}

/** Applies the defaults of a DaemonSet. */
export function withDaemonSetDefaults(daemonSet: DaemonSet): DaemonSet {
  const spec = fill(daemonSet.spec, { revisionHistoryLimit: 10 });
  const updateStrategy = fill(spec.updateStrategy ?? {}, { type: "RollingUpdate" });
  const rollingUpdate = fill(updateStrategy.rollingUpdate ?? {}, { maxSurge: 0, maxUnavailable: 1 });
  return {
    ...daemonSet,
    spec: {
      ...spec,
      updateStrategy: updateStrategy.type === "RollingUpdate" ? { ...updateStrategy, rollingUpdate } : updateStrategy,
      template: withTemplateDefaults(spec.template),
    },
  };
}

/** The largest 32-bit number: no limit. */
const noLimit = 2_147_483_647;

function withFailureRules(spec: JobSpec): JobSpec {
  return change(spec, "podFailurePolicy", (policy) =>
    changeEach(policy, "rules", (rule) => changeEach(rule, "onPodConditions", (one) => fill(one, { status: "True" }))),
  );
}

/** Applies the defaults of a Job. */
export function withJobDefaults(job: Job): Job {
  const { spec } = job;
  const isPlain = (spec.completions ?? spec.parallelism ?? undefined) === undefined;
  const filled = fill(spec, {
    ...(isPlain ? { completions: 1 } : {}),
    parallelism: 1,
    backoffLimit: spec.backoffLimitPerIndex === undefined ? 6 : noLimit,
    completionMode: "NonIndexed",
    suspend: false,
    manualSelector: false,
    podReplacementPolicy: spec.podFailurePolicy === undefined ? "TerminatingOrFailed" : "Failed",
  });
  const { labels = {} } = job.metadata;
  const templateLabels = spec.template.metadata?.labels;
  return {
    ...job,
    metadata:
      Object.keys(labels).length === 0 && templateLabels !== undefined
        ? { ...job.metadata, labels: templateLabels }
        : job.metadata,
    spec: { ...withFailureRules(filled), template: withTemplateDefaults(spec.template) },
  };
}

/** Applies the defaults of a CronJob. */
export function withCronJobDefaults(cronJob: CronJob): CronJob {
  const spec = fill(cronJob.spec, {
    concurrencyPolicy: "Allow",
    suspend: false,
    successfulJobsHistoryLimit: 3,
    failedJobsHistoryLimit: 1,
  });
  // The job's own defaults are filled in when a job is made from it.
  const { jobTemplate } = spec;
  const jobSpec = { ...withFailureRules(jobTemplate.spec), template: withTemplateDefaults(jobTemplate.spec.template) };
  return { ...cronJob, spec: { ...spec, jobTemplate: { ...jobTemplate, spec: jobSpec } } };
}
