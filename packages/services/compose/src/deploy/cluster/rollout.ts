/** Writes the workloads in the order of their dependencies, and waits until they run. */
import { FabricError } from "@revoada/fabric";
import { formatSpan } from "@revoada/utils";
import { restartAnnotation, type State, statusOf } from "@revoada/workload/internal/objects";
import { isScheduled } from "../../pod/schedule.ts";
import { Progress } from "../api/caller.ts";
import { keyOf, type ProjectApi } from "../api/project-api.ts";
import { showDiagnostics } from "./diagnostics.ts";
import { hasStatedHealthCheck, unhealthyAfterMs } from "./health.ts";
import { blockedMs } from "./helper-pods.ts";
import { restartsOf, stateOfService } from "./service-state.ts";
import { stopServices } from "./stop.ts";
import {
  canEnd,
  dependenciesOf,
  isJob,
  type LiveWorkload,
  readLiveWorkloads,
  serviceOf,
  type Workload,
} from "./workloads.ts";

export const defaultTimeoutMs = 600_000;
/** A container without a health check counts as ready at once, even if it is about to exit. */
const settleMs = 3000;
const settleAfterCrashMs = 15_000;
/** Many apps exit until their database is up, so only restarts after the other services have started count. */
const maxRestarts = 3;
const mending = "To mend files on its volumes, use revoada compose cp or revoada compose run";

/** What a rollout does for one workload. */
export interface Step {
  readonly workload: Workload;
  readonly live: LiveWorkload | undefined;
  /** Whether it gets new containers. */
  readonly isChanged: boolean;
  /** Whether its definition has changed. */
  readonly isEdited?: boolean;
  /** By container: the `VOLUME`s of its image, once a pull has shown them. */
  readonly imageVolumes?: Readonly<Record<string, readonly string[]>>;
  /** The dependencies whose new pods it might not find. */
  readonly unstableDependencies?: readonly string[];
  /** Whether it gets new containers only because it is stopped or has ended. */
  readonly isStart?: boolean;
  /** The containers that stay on the images of a restore or a rollback. */
  readonly restored?: readonly string[];
  /** Present if the service keeps what the cluster has. It is then called instead of writing `workload`. */
  readonly start?: (api: ProjectApi) => Promise<void>;
}

/** How long a rollout waits, and for what. */
export interface RolloutOptions {
  /** Default: {@link defaultTimeoutMs}, and the time that the health checks allow. */
  readonly timeoutMs?: number | undefined;
  /** Gives up on a service once Docker would call it unhealthy. */
  readonly failsIfUnhealthy?: boolean;
  /** A service that waits for the steps, and is not among them. */
  readonly dependant?: Workload;
}

interface Tracked {
  readonly step: Step;
  readonly name: string;
  isWritten: boolean;
  /** False if it has been ready all along. */
  hasChanged: boolean;
  state: State;
  sinceMs: number;
  excusedRestarts: number;
  /** The longest that it has run on its way to health, within what its check allows. */
  warmUpMs: number;
}

/** The service that must get further before this one is written. So a failed migration leaves the old version running. */
function awaitedBy({ step }: Tracked, all: readonly Tracked[]): Tracked | undefined {
  if (step.live !== undefined && !step.isChanged) return undefined;
  return all.find((other) => {
    const dependency = dependenciesOf(step.workload).find(({ name }) => name === other.step.workload.metadata.name);
    if (dependency === undefined) return false;
    // Nodes keep the order themselves, unless an old pod or Job would satisfy them. They do not wait for one that has ended, even before it was healthy.
    const mayEndFirst =
      dependency.condition === "healthy" && canEnd(other.step.workload.metadata.annotations?.[restartAnnotation]);
    if (step.live === undefined && other.step.live === undefined && !mayEndFirst) return !other.isWritten;
    const enough = dependency.condition === "started" ? ["started", "crashed", "failed", "ready"] : ["ready"];
    return !enough.includes(other.state.phase);
  });
}

async function write(api: ProjectApi, { workload, live, isChanged, start }: Step): Promise<void> {
  if (start !== undefined) return isChanged ? start(api) : undefined;
  if (live !== undefined && isJob(workload)) {
    if (!isChanged) return;
    // A CronJob can change, and a run that has begun goes on.
    if (!isScheduled(workload) || !isScheduled(live.workload)) await stopServices(api, [live]);
  }
  await api.apply(workload);
}

async function advance(api: ProjectApi, all: readonly Tracked[]): Promise<void> {
  for (const service of all.filter(({ isWritten }) => !isWritten)) {
    const awaited = awaitedBy(service, all);
    if (awaited === undefined) await write(api, service.step);
    else service.state = { phase: "queued", text: `waiting for ${awaited.name}` };
    service.isWritten = awaited === undefined;
  }
  const running = await readLiveWorkloads(api);
  for (const service of all.filter(({ isWritten }) => isWritten)) {
    const live = running.find(({ workload }) => keyOf(workload) === keyOf(service.step.workload));
    const state: State = live ? stateOfService(live) : { phase: "failed", text: "removed by another command" };
    const hasRestarted = restartsOf(state.pod) !== restartsOf(service.state.pod);
    if (state.phase !== service.state.phase || hasRestarted) service.sinceMs = performance.now();
    service.state = state;
    const allowedMs = state.phase === "started" ? unhealthyAfterMs(service.step.workload, state.pod) : undefined;
    service.warmUpMs = Math.max(service.warmUpMs, Math.min(allowedMs ?? 0, performance.now() - service.sinceMs));
    service.hasChanged ||= state.phase !== "ready";
    if (all.some((other) => other !== service && isOnItsWay(other))) service.excusedRestarts = restartsOf(state.pod);
  }
}

function isOnItsWay({ state }: Tracked): boolean {
  return ["starting", "started"].includes(state.phase) && restartsOf(state.pod) === 0;
}

/** Docker's `up` does not judge a check that only the image has, unless a service waits for it. */
function mustBeHealthy(workload: Workload, all: readonly Tracked[], { dependant }: RolloutOptions): boolean {
  const waits = [...all.map(({ step }) => step.workload), dependant ?? []].flat().flatMap(dependenciesOf);
  const isAwaited = waits.some(({ name, condition }) => name === workload.metadata.name && condition === "healthy");
  return isAwaited || hasStatedHealthCheck(workload);
}

function hasFailed(service: Tracked, all: readonly Tracked[], patience: RolloutOptions): boolean {
  const { step, state, sinceMs, excusedRestarts } = service;
  const elapsedMs = performance.now() - sinceMs;
  if (state.phase === "blocked") return elapsedMs > blockedMs;
  if (state.phase === "started")
    return (
      patience.failsIfUnhealthy === true &&
      mustBeHealthy(step.workload, all, patience) &&
      elapsedMs > (unhealthyAfterMs(step.workload, state.pod) ?? Infinity)
    );
  if (state.phase === "crashed") return restartsOf(state.pod) >= excusedRestarts + maxRestarts;
  return state.phase === "failed";
}

function isSettled({ step, state, sinceMs, hasChanged }: Tracked): boolean {
  if (state.phase !== "ready") return false;
  if (!hasChanged || isJob(step.workload) || state.pod === undefined) return true;
  return performance.now() - sinceMs >= (restartsOf(state.pod) > 0 ? settleAfterCrashMs : settleMs);
}

function reasonOf({ name, state: { phase, text, pod } }: Tracked): string {
  const { state, lastState } = (pod && statusOf(pod)) ?? {};
  const hasFinished = phase === "crashed" && (state?.terminated ?? lastState?.terminated)?.exitCode === 0;
  return `${name}: ${text}${hasFinished ? " (if it is meant to end, give it restart: on-failure)" : ""}`;
}

/** Rejects with `COMPOSE_SERVICE_FAILED` or `COMPOSE_TIMEOUT`, after printing the last lines of the services at fault. */
export async function rollOut(api: ProjectApi, steps: readonly Step[], patience: RolloutOptions): Promise<void> {
  const progress = new Progress(api.caller);
  const all = steps.map((step): Tracked => ({
    step,
    name: serviceOf(step.workload),
    isWritten: false,
    hasChanged: step.isChanged,
    state: { phase: "queued", text: "waiting" },
    sinceMs: performance.now(),
    excusedRestarts: step.isChanged ? 0 : restartsOf(step.live?.pods[0]),
    warmUpMs: 0,
  }));
  const limitMs = (): number => patience.timeoutMs ?? all.reduce((sum, one) => sum + one.warmUpMs, defaultTimeoutMs);
  const failed = await api.poll(limitMs, async () => {
    await advance(api, all);
    for (const { name, state, hasChanged } of all)
      progress.show(name, hasChanged ? state.text : `${state.text}, unchanged`);
    // The failure of one service must not cut short the update of others, which may be its remedy.
    const isUpdating = all.some(
      (service) => service.state.phase === "starting" || (!service.isWritten && !awaitedBy(service, all)),
    );
    const found = isUpdating ? [] : all.filter((service) => hasFailed(service, all, patience));
    return (found.length > 0 || all.every(isSettled)) && found;
  });
  const culprits = failed ?? all.filter(({ state }) => state.phase !== "ready");
  if (culprits.length === 0) return;
  for (const { name, state, step } of culprits) await showDiagnostics(api, name, state.pod ?? step.workload);
  const reasons = culprits.map(reasonOf);
  const unwritten = all.filter(({ isWritten }) => !isWritten).map(({ name }) => name);
  if (unwritten.length > 0) reasons.push(`not updated: ${unwritten.join(", ")}`);
  if (failed !== undefined) throw new FabricError("COMPOSE_SERVICE_FAILED", `${reasons.join("; ")}. ${mending}`);
  const isCrashing = culprits.some(({ state }) => state.phase === "crashed");
  const remedy = isCrashing ? `See why with: revoada compose logs. ${mending}` : "To wait longer, repeat this command";
  const message = `after ${formatSpan(limitMs())}, ${reasons.join("; ")}. ${remedy}`;
  throw new FabricError("COMPOSE_TIMEOUT", message, { retryable: true });
}
