import { randomBytes } from "node:crypto";
import { FabricError } from "@revoada/fabric";
import { ignore, messageOf } from "@revoada/utils";
import { type ConfigMap, isPodFinished, stateOfPod, statusOf } from "@revoada/workload/internal/objects";
import type { KubernetesObject, Pod } from "@revoada/workload/objects";
import { objectName } from "../../../names.ts";
import type { ComposeProject } from "../../../types.ts";
import { note, warn, warningOnce } from "../../api/caller.ts";
import type { CommandStream } from "../../api/client.ts";
import { refusal } from "../../api/errors.ts";
import { apiOf, type ProjectApi, type ProjectTarget } from "../../api/project-api.ts";
import { startHelper } from "../../cluster/helper-pods.ts";
import { withLease } from "../../cluster/lease/with-lease.ts";
import { removeEndedOneOffs, removeOneOffs, runLabel } from "../../cluster/one-offs.ts";
import { containerOf } from "../../cluster/workloads.ts";
import { awaitStandbys } from "../../data/await-standbys.ts";
import type { ComposeProgram } from "../../local/compose-program.ts";
import { oneOffObjects, type OneOffObjects, type ServiceSource } from "./one-off-pod.ts";
import type { RunOptions } from "./options.ts";
import { planRunContext, type RunContext } from "./run-context.ts";

/** From the end of the output to the status that has the exit code. */
const exitMs = 120_000;
const tailBytes = 4096;
/** Nodes give an unknown user the same reason as a Secret that is still on its way, so only the text tells them apart. */
const unknownUser = /the image has no "|is no valid id|expected USER/;

/** A container of `run`. */
export interface RunResult {
  /** Of its pod. */
  readonly name: string;
  /** Undefined for one that runs in the background. */
  readonly exitCode?: number;
}

function failure(message: string): FabricError {
  return new FabricError("COMPOSE_SERVICE_FAILED", message);
}

async function check(api: ProjectApi, source: ServiceSource, name: string, options: RunOptions): Promise<void> {
  const [, owner] = /^service:(.+)/.exec(source.config.network_mode ?? "") ?? [];
  if (owner !== undefined)
    throw refusal(`a new container cannot join the network of ${owner}. Use: revoada compose exec ${options.service}`);
  // It refuses a container without a command.
  oneOffObjects(source, name, options);
  if (options.name === undefined) return;
  const [pod, holder] = await Promise.all([api.get("Pod", name), api.get("ConfigMap", name)]);
  if (pod !== undefined || (holder !== undefined && holder.metadata.labels?.[runLabel] !== name))
    throw refusal(`the name ${name} is in use. Choose another, or see: revoada compose ps --all`);
}

async function start(api: ProjectApi, name: string, objects: OneOffObjects): Promise<Pod> {
  const metadata = { name, labels: { [runLabel]: name } };
  const { uid = "" } = (await api.apply<ConfigMap>({ apiVersion: "v1", kind: "ConfigMap", metadata })).metadata;
  const ownerReferences = [{ apiVersion: "v1", kind: "ConfigMap", name, uid, controller: true }];
  const owned = <T extends KubernetesObject>(object: T): T => {
    const labels = { ...object.metadata.labels, ...metadata.labels };
    return { ...object, metadata: { ...object.metadata, labels, ownerReferences } };
  };
  for (const object of objects.others) await api.apply(owned(object));
  const pod = await startHelper(api, owned(objects.pod), async (text) => unknownUser.test(text));
  const { phase, text } = stateOfPod(pod);
  const exit = statusOf(pod)?.state?.terminated;
  if (phase === "blocked" || exit?.reason === "StartError")
    throw failure(`${name} cannot start: ${exit?.message ?? text}`);
  return pod;
}

function awaitExit(api: ProjectApi, name: string): Promise<number> {
  return api.waitFor(`the exit code of ${name}`, exitMs, async () => {
    const pod = await api.get<Pod>("Pod", name);
    if (pod === undefined) throw failure(`${name} was removed, by down or with its machine. It does not run again`);
    const { exitCode, reason } = statusOf(pod)?.state?.terminated ?? {};
    // A program may answer SIGTERM with 0, which a script would take for finished work.
    if (exitCode === 0 && (reason === "SessionEnded" || pod.metadata.deletionTimestamp !== undefined))
      throw failure(`${name} was stopped by the cluster or by down. It does not run again`);
    if (exitCode === undefined && isPodFinished(pod)) throw failure(`${name}: ${stateOfPod(pod).text}`);
    return exitCode;
  });
}

/** Attaches to the container, and resolves with its exit code. As under Docker, the container outlasts a connection that breaks. */
async function follow(api: ProjectApi, pod: Pod, { tty = false, attach }: RunOptions): Promise<number> {
  const { name } = pod.metadata;
  try {
    const call = { container: containerOf(pod), stdin: true, tty };
    using stream = await api.client.exec(api.pathOf("Pod", name), call, api.caller.signal);
    await attach?.(stream);
  } catch (error) {
    api.caller.signal.throwIfAborted();
    throw failure(`${messageOf(error)}. ${name} may still run; see: revoada compose ps --all`);
  }
  return awaitExit(api, name);
}

/** After an interrupt, a second one ends the wait. */
async function remove(api: ProjectApi, name: string): Promise<void> {
  await removeOneOffs(api.uninterrupted(), name).catch((error: unknown) =>
    warn(api.caller, `${name} is not removed yet: ${messageOf(error)}`),
  );
}

/** Sets up the surroundings, and starts the container. `onStart` gets its name, for its removal after a failure. */
async function launch(
  api: ProjectApi,
  surroundings: RunContext,
  options: RunOptions,
  onStart: (name: string) => void,
): Promise<Pod> {
  const usual = `${surroundings.source.container.name}-run-${randomBytes(4).toString("hex")}`;
  const name = options.name === undefined ? usual : objectName(options.name, 63);
  await removeEndedOneOffs(api).catch(ignore("the next run or down removes them"));
  await check(api, surroundings.source, name, options);
  const objects = oneOffObjects(await surroundings.setUp(), name, options);
  onStart(name);
  return start(api, name, objects);
}

/** `api` needs no lease, so the container is removed also if its `launching` was displaced. */
async function runIn(
  api: ProjectApi,
  options: RunOptions,
  launching: (onStart: (name: string) => void) => Promise<Pod>,
): Promise<RunResult> {
  let begun: string | undefined;
  const pod = await launching((name) => void (begun = name)).catch(async (error: unknown) => {
    if (begun !== undefined) await remove(api, begun);
    throw error;
  });
  const { name } = pod.metadata;
  if (options.attach === undefined) return { name };
  const exitCode = await follow(api, pod, options).catch(async (error: unknown) => {
    if (!api.caller.signal.aborted) throw error;
    note(api.caller, `${name}: stopping`);
    await remove(api, name);
    throw error;
  });
  try {
    if (exitCode === 0) await awaitStandbys(api, "run");
  } finally {
    if (options.removes === true) await remove(api, name);
  }
  return { name, exitCode };
}

/** Gives a container no input, and resolves with the end of its output. */
async function tailOf(stream: CommandStream): Promise<string> {
  await stream.send({ channel: "stdin", bytes: new Uint8Array() }).catch(ignore("it has ended already"));
  let tail = Buffer.alloc(0);
  for await (const { channel, bytes } of stream.receive()) {
    if (channel === "exit") break;
    tail = Buffer.concat([tail, bytes]).subarray(-tailBytes);
  }
  return tail.toString();
}

/** Runs a job that another depends on, and shows its output only if it fails. */
async function runDependency(
  { api, leased }: { readonly api: ProjectApi; readonly leased: ProjectApi },
  job: RunContext,
  options: RunOptions,
  mustComplete: boolean,
): Promise<void> {
  const { service } = options;
  note(api.caller, `${service}: running`);
  let tail = "";
  const attach = async (stream: CommandStream): Promise<void> => void (tail = await tailOf(stream));
  const own = { ...options, removes: true, ...(mustComplete && { attach }) };
  const untilDisplaced = api.withSignal(leased.caller.signal);
  const { exitCode = 0 } = await runIn(untilDisplaced, own, (onStart) => launch(leased, job, own, onStart));
  if (exitCode === 0) return;
  for (const line of tail.split("\n").filter(Boolean)) note(api.caller, `${service} | ${line}`);
  throw failure(`the job ${service} exited with code ${exitCode}. To run without dependencies, add --no-deps`);
}

/**
 * Runs one new container of a service, at most once, whether or not the app is up. An interrupt stops and removes it. It holds the
 * project's lease until the container has started.
 *
 * Rejects with `COMPOSE_SERVICE_FAILED` if it cannot start or its end is not known, and as a deployment does.
 */
export async function runOneOff(
  target: ProjectTarget,
  program: ComposeProgram,
  project: ComposeProject,
  options: RunOptions,
): Promise<RunResult> {
  const quiet = { ...target, caller: warningOnce(target.caller) };
  const api = apiOf(quiet);
  const { adopts, flags, pull } = options;
  const started = new Set<string>();
  const afterJobs = async (leased: ProjectApi, own: RunOptions): Promise<RunContext> => {
    const surroundings = await planRunContext(leased, program, project, own.service, own);
    if (own.noDeps || surroundings.jobs.length === 0) return surroundings;
    for (const { name, mustComplete } of surroundings.jobs) {
      if (started.has(name)) continue;
      started.add(name);
      const ofJob = { service: name, adopts, flags, pull };
      await runDependency({ api, leased }, await afterJobs(leased, ofJob), ofJob, mustComplete);
    }
    // They may have imported data and started services.
    return planRunContext(leased, program, project, own.service, own);
  };
  return runIn(api, options, (onStart) =>
    withLease(quiet, "compose run", async (held) => {
      const leased = apiOf(held);
      return launch(leased, await afterJobs(leased, options), options, onStart);
    }),
  );
}
