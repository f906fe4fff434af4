import { isFabricError } from "@revoada/fabric";
import { recordName } from "../../names.ts";
import { parseRecord } from "../../record.ts";
import type { ComposeProject } from "../../types.ts";
import { note, warn } from "../api/caller.ts";
import { apiOf, keyOf, type ProjectApi, type ProjectTarget } from "../api/project-api.ts";
import { withLease } from "../cluster/lease/with-lease.ts";
import { recordPulled } from "../cluster/pull-record.ts";
import type { Step } from "../cluster/rollout.ts";
import { withAdditionsOf } from "../cluster/template-additions.ts";
import { containersIn, digestOf, isJob, isWorkload, readLiveWorkloads, withTemplate } from "../cluster/workloads.ts";
import { checkDirectory } from "../data/identity/own-directory.ts";
import { checkNamespace } from "../deployment/preflight.ts";
import { withNamespace } from "../deployment/prepare.ts";
import { pullImages } from "../deployment/pull.ts";
import { selectForDeployment } from "../deployment/selection.ts";
import type { Survey } from "../deployment/survey.ts";
import type { ComposeProgram } from "../local/compose-program.ts";
import { configOf } from "../local/config.ts";
import { translateProject, withScheduledJobs } from "../local/translation.ts";

/** The flags of `revoada compose pull`. */
export interface PullOptions {
  /** Only these, whatever their profiles. By default, all services of the enabled profiles. */
  readonly services?: readonly string[] | undefined;
  readonly includesDependencies?: boolean | undefined;
  /** `missing` asks no registry for an image that the node has. */
  readonly policy?: "missing" | "always" | undefined;
  /** Leaves out the services that have `build`. */
  readonly skipsBuildable?: boolean | undefined;
  /** Warns of an image that cannot be pulled, instead of failing. */
  readonly ignoresFailures?: boolean | undefined;
}

type Found = Pick<Survey, "project" | "translation" | "untouched" | "running" | "hasNamespace">;

/** Makes none of the checks of data, so that images can be pulled while Docker still runs the app. The warnings are left to `up`. */
async function read(
  api: ProjectApi,
  program: ComposeProgram,
  given: ComposeProject,
  options: PullOptions,
): Promise<Found> {
  const { services, includesDependencies = false } = options;
  const hasNamespace = await checkNamespace(api);
  const [running, record, claims] = await Promise.all([
    readLiveWorkloads(api),
    api.get("ConfigMap", recordName),
    api.list("PersistentVolumeClaim"),
  ]);
  const { project, untouched } = await selectForDeployment(program, given, running, {
    services,
    noDeps: !includesDependencies,
  });
  const silent = { ...api.caller, report: () => undefined };
  const translation = await translateProject(silent, program, project, {
    cluster: record && { record, claims },
    // What an edit means for the data is decided by `up`.
    untouched: Object.keys(configOf(project).services ?? {}),
    inactive: [...parseRecord(record).services.keys()],
  });
  return { project, translation: withScheduledJobs(translation), untouched, running, hasNamespace };
}

/** A step for each service, so that one that shares a pod can be pulled alone. */
function stepsOf({ project, translation, untouched, running }: Found, options: PullOptions): ReadonlyMap<string, Step> {
  const { services: named = [], includesDependencies = false, skipsBuildable = false } = options;
  const steps = new Map<string, Step>();
  for (const { name, kind, objectName, container } of translation.services) {
    const wanted = translation.objects.filter(isWorkload).find((one) => keyOf(one) === `${kind} ${objectName}`);
    if (wanted === undefined || untouched.includes(name)) continue;
    if (named.length > 0 && !includesDependencies && !named.includes(name)) continue;
    if (skipsBuildable && configOf(project).services?.[name]?.build !== undefined) continue;
    const live = running.find(({ workload }) => keyOf(workload) === keyOf(wanted));
    // A service without replicas is pulled too, for `run`.
    const single = isJob(wanted) ? wanted : { ...wanted, spec: { ...wanted.spec, replicas: 1 } };
    const whole = live === undefined ? single : withAdditionsOf(live.workload, single);
    const containers = containersIn(whole).filter((one) => one.name === container && one.imagePullPolicy !== "Never");
    if (containers.length > 0)
      steps.set(name, { workload: withTemplate(whole, { containers }), live, isChanged: true });
  }
  return steps;
}

function hasMoved({ workload, live }: Step): boolean {
  return containersIn(workload).some(({ name, image = "" }) =>
    live?.pods.some((pod) => image.includes("@") && !image.endsWith(digestOf(pod, name) ?? "")),
  );
}

async function pullAll(api: ProjectApi, found: Found, options: PullOptions): Promise<void> {
  const { policy = "always", ignoresFailures = false } = options;
  const all = [...stepsOf(found, options)];
  // A failure ends its whole batch, and leaves the record as it was: an app's images belong together.
  for (const batch of ignoresFailures ? all.map((one) => [one]) : [all]) {
    try {
      const steps = batch.map(([, step]) => step);
      const pulled = await pullImages(api, steps, found.running, policy === "always");
      for (const [index, step] of pulled.entries())
        note(api.caller, `${batch[index]?.[0]}: pulled${hasMoved(step) ? ". The next up updates it" : ""}`);
      const workloads = pulled.map(({ workload }) => workload);
      if (policy === "always") await recordPulled(api, workloads, found.running);
    } catch (error) {
      if (!ignoresFailures || !isFabricError(error, "COMPOSE_PULL_FAILED")) throw error;
      warn(api.caller, error.message);
    }
  }
}

/** Pulls what the tags name now, and restarts nothing. The next deployment runs those images. Rejects with `COMPOSE_PULL_FAILED`. */
export async function pullProject(
  target: ProjectTarget,
  program: ComposeProgram,
  project: ComposeProject,
  options: PullOptions = {},
): Promise<void> {
  if (!program.isNamed) await checkDirectory(target, project);
  await withLease(target, "compose pull", async (leased) => {
    const api = apiOf(leased);
    const found = await read(api, program, project, options);
    await withNamespace(api, found, () => pullAll(api, found, options));
  });
}
