import type { Job } from "../../../types/batch.ts";
import type { Container } from "../../../types/container.ts";
import type { Pod } from "../../../types/pod.ts";
import { podFromTemplate } from "../new-pod.ts";
import type { Moment } from "../plan.ts";
import { indexMark } from "./indexes.ts";

const uidLabel = "batch.kubernetes.io/controller-uid";

/** Generates the selector and pod labels, unless `manualSelector` is set. */
export function withJobSelector(job: Job): Job {
  const { spec, metadata } = job;
  if (spec.manualSelector === true || metadata.uid === undefined) return job;
  if (spec.selector?.matchLabels?.[uidLabel] === metadata.uid) return job;
  const { uid, name } = metadata;
  const labels = {
    ...spec.template.metadata?.labels,
    [uidLabel]: uid,
    "batch.kubernetes.io/job-name": name,
    "controller-uid": uid,
    "job-name": name,
  };
  return {
    ...job,
    spec: {
      ...spec,
      selector: { ...spec.selector, matchLabels: { ...spec.selector?.matchLabels, [uidLabel]: uid } },
      template: { ...spec.template, metadata: { ...spec.template.metadata, labels } },
    },
  };
}

function withIndex(container: Container): Container {
  const env = container.env ?? [];
  if (env.some(({ name }) => name === "JOB_COMPLETION_INDEX")) return container;
  const fieldRef = { apiVersion: "v1", fieldPath: `metadata.labels['${indexMark}']` };
  return { ...container, env: [...env, { name: "JOB_COMPLETION_INDEX", valueFrom: { fieldRef } }] };
}

/** Builds a pod of a Job. `index` is set for Indexed Jobs. */
export function jobPod(job: Job, index: number | undefined, moment: Moment): Pod {
  const { template } = job.spec;
  if (index === undefined) return podFromTemplate(template, job, moment);
  const mark = { [indexMark]: String(index) };
  const { containers, initContainers, ...rest } = template.spec;
  const generateName = `${job.metadata.name}-${index}-`;
  const spec = {
    ...rest,
    hostname: `${job.metadata.name}-${index}`,
    containers: containers.map(withIndex),
    ...(initContainers === undefined ? {} : { initContainers: initContainers.map(withIndex) }),
  };
  return podFromTemplate({ ...template, spec }, job, moment, {
    generateName,
    labels: { ...template.metadata?.labels, ...mark },
    annotations: { ...template.metadata?.annotations, ...mark },
  });
}
