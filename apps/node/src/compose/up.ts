import { networkInterfaces } from "node:os";
import { type ComposeProject, namespaceOf, recordName, serviceLabelValue, type Translation } from "@revoada/compose";
import { isFabricError } from "@revoada/fabric";
import { ignore } from "@revoada/fabric/unstable/failures";
import { readDuration } from "@revoada/fabric/util";
import { controllerOf, type KubernetesObject, type Node, type Pod } from "@revoada/workload/objects";
import type { Invocation } from "../cli/command.ts";
import { parseDuration } from "../cli/commands/common.ts";
import { connectKubernetes } from "../kubernetes/connect.ts";
import { awaitAddress, checkHosts, describeHosts, describePorts, publishPorts } from "./addresses.ts";
import { applyClaims, checkConverted, claimsIn } from "./claims.ts";
import { ComposeProgram } from "./compose-program.ts";
import { translateProject } from "./convert.ts";
import { removeOldHelpers } from "./helper-pods.ts";
import { awaitHosts, type HostCheck } from "./hosts.ts";
import { importData } from "./import-data.ts";
import { silentServices } from "./listeners.ts";
import { inspectData, type LocalData } from "./local-data.ts";
import { note, warn } from "./messages.ts";
import { checkOrigin, withOrigin } from "./origin.ts";
import { plan, type Step, supportingObjects, withFollowers } from "./plan.ts";
import {
  checkNamespace,
  checkNodes,
  checkRoom,
  checkSameApp,
  containerNodes,
  gapsOfHosts,
  missingClasses,
} from "./preflight.ts";
import { keyOf, ProjectApi, unlessForbidden } from "./project-api.ts";
import { pullImages } from "./pull.ts";
import { awaitStopped, isRecordObject, prune, stopServices } from "./removal.ts";
import { rollOut } from "./rollout.ts";
import { recentCrash, stateOfService } from "./service-state.ts";
import { checkUnfinishedImport, markedAsImport } from "./unfinished-import.ts";
import { isJob, membersOf, readRunning, type Running, serviceOf } from "./workloads.ts";

const accountMs = 10_000;
const listenMs = 15_000;
const minUnhealthyMs = 30_000;

/** What this file reads of Compose's output. */
interface Config {
  readonly name: string;
  readonly services?: Readonly<Record<string, { readonly healthcheck?: HealthCheck }>>;
}

interface HealthCheck {
  readonly interval?: string;
  readonly start_period?: string;
  readonly retries?: number;
}

/** What the checks have found. */
interface Survey {
  readonly project: ComposeProject;
  readonly translation: Translation;
  readonly hasNamespace: boolean;
  readonly running: readonly Running[];
  readonly nodes: readonly Node[];
  readonly classes: readonly KubernetesObject[];
  readonly imports: readonly LocalData[];
}

/** When Docker would call each service unhealthy. */
function unhealthyAfter({ config }: ComposeProject): ReadonlyMap<string, number> {
  const msOf = (text: string): number => Number(readDuration(text) ?? 0n) / 1e6;
  const limits = new Map<string, number>();
  for (const [name, { healthcheck }] of Object.entries((config as Config).services ?? {})) {
    if (healthcheck === undefined) continue;
    const { start_period: startPeriod = "0s", interval = "30s", retries = 3 } = healthcheck;
    limits.set(serviceLabelValue(name), Math.max(minUnhealthyMs, msOf(startPeriod) + (retries + 1) * msOf(interval)));
  }
  return limits;
}

/** The only node, or the one on this machine. */
function defaultNode(nodes: readonly Node[]): string | undefined {
  const own = Object.values(networkInterfaces()).flatMap((list = []) => list.map(({ address }) => address));
  const isHere = ({ status }: Node) => status?.addresses?.some(({ address }) => own.includes(address));
  const candidates = nodes.length === 1 ? nodes : containerNodes(nodes).filter(isHere);
  return candidates.length === 1 ? candidates[0]?.metadata.name : undefined;
}

/** As under Compose, a running service stays if only its profile is left out. */
async function withRunningProfiles(
  program: ComposeProgram,
  project: ComposeProject,
  running: readonly Running[],
): Promise<ComposeProject> {
  const active = Object.keys((project.config as Config).services ?? {});
  const others = new Set(running.flatMap(membersOf).map(({ service }) => service));
  for (const name of active) others.delete(name);
  if (others.size === 0) return project;
  const kept = (await program.allServices()).filter((name) => others.has(name));
  return kept.length === 0 ? project : program.project([...active, ...kept]);
}

/** Reads and checks, and changes nothing. */
async function survey(
  invocation: Invocation,
  api: ProjectApi,
  program: ComposeProgram,
  given: ComposeProject,
): Promise<Survey> {
  const hasNamespace = await checkNamespace(api);
  const [running, record, claims, nodes] = await Promise.all([
    readRunning(api),
    api.get("ConfigMap", recordName),
    api.list("PersistentVolumeClaim"),
    api.list<Node>("Node").catch(unlessForbidden),
  ]);
  if (!invocation.has("remove-orphans"))
    checkOrigin(record, given, "Choose a name with -p. To replace that app and use its data, add --remove-orphans");
  const project = await withRunningProfiles(program, given, running);
  const facts = { record, claims, defaultNode: nodes && defaultNode(nodes) };
  const translation = await translateProject(invocation, program, project, facts);
  if (nodes !== undefined) checkNodes(api, translation, nodes);
  if (!invocation.has("remove-orphans")) checkSameApp(translation, running);
  await checkHosts(api, translation);
  const classes = await missingClasses(api, translation, claims);
  const imports = await Promise.all(translation.imports.map((one) => inspectData(api.io, one)));
  await checkUnfinishedImport(api, project, imports);
  checkRoom(translation, imports);
  return { project, translation, hasNamespace, running, nodes: nodes ?? [], classes, imports };
}

/** The checks that need the namespace: dry runs, pulls, ports and volumes. A new namespace is removed again if one fails. */
async function prepare(
  invocation: Invocation,
  api: ProjectApi,
  { translation, hasNamespace, running, classes }: Survey,
): Promise<readonly Step[]> {
  const namespace = hasNamespace ? undefined : translation.objects.find(({ kind }) => kind === "Namespace");
  try {
    if (namespace !== undefined) {
      await api.apply(namespace);
      await api.poll(accountMs, () => api.get("ServiceAccount", "default"));
    }
    const steps = await plan(api, translation, running, invocation.has("force-recreate"));
    await removeOldHelpers(api);
    const pulled = await pullImages(api, steps, running, invocation.value("pull") === "always");
    const workloads = pulled.map(({ workload }) => workload);
    await publishPorts(api.uninterrupted(), translation);
    for (const storageClass of classes) await api.apply(storageClass);
    await applyClaims(api, claimsIn(translation), workloads);
    return withFollowers(pulled);
  } catch (error) {
    // After a conflict, another up is using it.
    if (namespace !== undefined && !isFabricError(error, "FACE_CONFLICT"))
      await removeIfUnused(api.uninterrupted(), namespace).catch(ignore("an empty namespace does no harm"));
    throw error;
  }
}

async function removeIfUnused(api: ProjectApi, namespace: KubernetesObject): Promise<void> {
  if ((await api.listOwn("ConfigMap", "PersistentVolumeClaim")).length === 0) await api.delete(namespace);
}

/** Everything that the new containers need. The record follows the imports, because it says that they are done. */
async function install(
  api: ProjectApi,
  { project, translation, imports, running }: Survey,
  steps: readonly Step[],
): Promise<void> {
  const objects = supportingObjects(translation);
  const workloads = steps.map(({ workload }) => workload);
  await markedAsImport(api, project, imports, async () => {
    await importData(api, imports, workloads);
    for (const record of objects.filter(isRecordObject)) await api.uninterrupted().apply(withOrigin(record, project));
  });
  // A renamed service must not run twice on its data. A completed Job stays for now, because old pods need it to restart.
  const wanted = new Set(translation.objects.map(keyOf));
  const isCompleted = (one: Running): boolean => isJob(one.workload) && stateOfService(one).phase === "ready";
  await stopServices(
    api,
    running.filter((one) => !wanted.has(keyOf(one.workload)) && !isCompleted(one)),
  );
  await awaitStopped(api, await ownerlessPods(api));
  for (const object of objects)
    if (object.kind !== "PersistentVolumeClaim" && !isRecordObject(object)) await api.apply(object);
}

/** The pods whose workloads an interrupted command has deleted. */
async function ownerlessPods(api: ProjectApi): Promise<readonly Pod[]> {
  const services = new Set((await api.listOwn("Deployment", "Job")).map(serviceOf));
  return (await api.listOwn<Pod>("Pod")).filter((pod) => controllerOf(pod) && !services.has(serviceOf(pod)));
}

/** Warns of the services at whose published ports nothing listens. This does not fail the command: an app may open them later. */
async function warnOfSilence(api: ProjectApi, { ports }: Translation): Promise<void> {
  for (const [service, why] of await silentServices(api, ports, listenMs))
    warn(api.io, `${service}: ${why}. If it is not still starting, see why with: revoada compose logs ${service}`);
}

async function report(api: ProjectApi, { translation, nodes }: Survey, check: HostCheck): Promise<void> {
  const { io } = api;
  for (const { workload, pods } of await readRunning(api)) {
    const crash = isJob(workload) ? undefined : recentCrash(pods, Date.now());
    for (const message of [pods[0]?.status?.message, crash])
      if (message) warn(io, `${serviceOf(workload)}: ${message}`);
  }
  const address = await awaitAddress(api, translation);
  const { isUp, unchecked } = await awaitHosts(api, check);
  await warnOfSilence(api, translation);
  const gaps = Object.values(check.gaps);
  if (gaps.length === 0) await describeHosts(api, nodes);
  for (const gap of gaps) warn(io, gap);
  for (const what of unchecked) note(io, `not checked: ${what}`);
  if (translation.urls.length === 0) note(io, "not checked: whether the app answers, because it has no host");
  else if (address !== undefined) note(io, "not checked: whether the published ports answer");
  const ports = address === undefined ? [] : describePorts(translation, address);
  if (translation.conversions.length === 0 && translation.objects.some(({ kind }) => kind === "StorageClass"))
    note(io, "the data survives its machine only once it has a copy. To see that, run on a master: revoada volume ls");
  io.stdout.write(
    [`${translation.name} ${isUp ? "is up" : "has started"}`, ...ports, ...translation.urls, ""].join("\n"),
  );
}

/** `revoada compose up`. */
export async function up(invocation: Invocation): Promise<void> {
  const { io } = invocation;
  // Compose takes a number of seconds.
  const timeoutMs = parseDuration(
    (invocation.value("wait-timeout") ?? "10m").replace(/^\d+$/, "$&s"),
    "--wait-timeout",
  );
  const program = await ComposeProgram.find(invocation);
  const project = await program.project();
  const { name } = project.config as Config;
  using client = await connectKubernetes(invocation);
  const api = new ProjectApi(client, namespaceOf(name), io);
  note(io, `project ${name} at ${client.origin}`);
  try {
    const found = await survey(invocation, api, program, project);
    const gaps = await gapsOfHosts(api, found.translation);
    for (const gap of Object.values(gaps)) warn(io, gap);
    const steps = await prepare(invocation, api, found);
    await install(api, found, steps);
    await rollOut(api, steps, { timeoutMs, unhealthyMs: unhealthyAfter(found.project) });
    await prune(api, found.translation.objects);
    await report(api, found, { gaps, timeoutMs, skipsVisit: invocation.has("skip-host-check") });
    checkConverted(found.translation);
  } catch (error) {
    if (!io.signal.aborted) throw error;
    note(io, "interrupted. What has started keeps running; to finish, repeat this command");
    throw io.signal.reason;
  }
}
