/** Finds a container with `sh` and `tar` that has a path of a service. */
import { posix } from "node:path";
import { isFabricError } from "@revoada/fabric";
import { unlessCode } from "@revoada/utils";
import type { Pod } from "@revoada/workload/objects";
import { recordName } from "../../../names.ts";
import type { ComposeProject } from "../../../types.ts";
import { refusal } from "../../api/errors.ts";
import { apiOf, type ProjectApi } from "../../api/project-api.ts";
import { removeHelper } from "../../cluster/helper-pods.ts";
import { withLease } from "../../cluster/lease/with-lease.ts";
import { readLiveServices } from "../../cluster/live-services.ts";
import { dockerExecWords, type PodScript, runScript } from "../../cluster/pod-script.ts";
import { isRunning, podsOf, recentCrash } from "../../cluster/service-state.ts";
import { containersIn } from "../../cluster/workloads.ts";
import { findGnuTar } from "../../data/extended-attributes.ts";
import type { ComposeProgram } from "../../local/compose-program.ts";
import { planRunContext } from "../run/run-context.ts";
import { copyFailure } from "./destination-rules.ts";
import { imageVolumesOf, inImageVolume, type ServiceContainer, sourceAt, startVolumePod } from "./volume-pod.ts";

const findTools = "for tool in tar cat mkdir chmod chown stat readlink; do command -v $tool; done";

/** A path in a service's container. */
export interface ServicePath {
  readonly service: string;
  /** A relative one starts at `/`. */
  readonly path: string;
  /** Which of several replicas, from 1. */
  readonly index?: number | undefined;
  /** Reads it as it was at this point of the history: a number, an age such as `2h`, or a time. */
  readonly at?: string | undefined;
  /** Reads the project's files. It is called only for a service that the cluster does not have, as after `down`. */
  readonly readProject: () => Promise<{ readonly program: ComposeProgram; readonly project: ComposeProject }>;
}

/** Where scripts reach the path. */
export interface PathAccess extends AsyncDisposable {
  readonly shell: Pick<PodScript, "pod" | "prefix" | "failure">;
  /** Absolute and normalised, as that container has it. */
  readonly path: string;
  /** Rejects if the files have vanished while they were read, which a script takes for an empty directory. */
  readonly confirm?: () => Promise<void>;
}

/** Reaches the path as root in a running container. Resolves with undefined if its image lacks the tools. */
async function inContainer(api: ProjectApi, pod: Pod, path: string): Promise<PathAccess | undefined> {
  const shell = { pod, prefix: dockerExecWords({ user: "0:0" }), failure: copyFailure };
  const tools = await runScript(api, { ...shell, script: findTools }).catch(
    unlessCode("COMPOSE_COPY_FAILED", "AGENT_FAILED", "KUBERNETES_FAILED"),
  );
  return tools === undefined ? undefined : { shell, path, [Symbol.asyncDispose]: async () => undefined };
}

/** A helper is safer for a container that is about to crash again, or in which root lacks its usual rights. */
async function inRunning(
  api: ProjectApi,
  service: ServiceContainer,
  pod: Pod,
  path: string,
  keepsAttributes: boolean,
): Promise<PathAccess | undefined> {
  const isOnVolume = sourceAt(service, path) === "volume";
  const isUnfit = recentCrash([pod], Date.now()) ?? service.container.securityContext?.capabilities?.drop;
  if (isOnVolume && isUnfit !== undefined) return undefined;
  const asRoot = await inContainer(api, pod, path);
  // A helper pod gets the node's GNU tar.
  if (asRoot && isOnVolume && keepsAttributes && (await findGnuTar(api, asRoot.shell)) === undefined) return undefined;
  return asRoot;
}

async function inHelper(
  api: ProjectApi,
  service: ServiceContainer,
  path: string,
  obstacle: string,
): Promise<PathAccess> {
  const source = sourceAt(service, path);
  const home = source === undefined ? imageVolumesOf(service) : undefined;
  const notOnVolume = refusal(`${path} is not on a volume, and ${obstacle}`);
  if (source === "shipped") throw refusal(`${path} comes from the project's files. Edit it there, and run up`);
  if (source === undefined && home === undefined) throw notOnVolume;
  const others = (await readLiveServices(api, [])).map(({ workload }) => workload);
  const pod = await startVolumePod(api, service, others);
  try {
    const found = home === undefined ? path : await inImageVolume(api, pod, home, path);
    if (found === undefined) throw notOnVolume;
    return { shell: { pod, failure: copyFailure }, path: found, [Symbol.asyncDispose]: () => removeHelper(api, pod) };
  } catch (error) {
    await removeHelper(api, pod);
    throw error;
  }
}

/** Volumes that are new in the files get their first data before the copy, as they would at `up`. */
async function fromFiles(api: ProjectApi, { service, readProject }: ServicePath): Promise<ServiceContainer> {
  if ((await api.get("ConfigMap", recordName)) === undefined)
    throw refusal(`the project ${api.namespace} has no data at ${api.client.origin}. First run: revoada compose up`);
  const { program, project } = await readProject().catch((error: unknown) => {
    if (!isFabricError(error, "COMPOSE_INVALID")) throw error;
    throw refusal(`the cluster has no service ${service} now, so its files are needed: ${error.message}`);
  });
  return withLease({ client: api.client, name: api.namespace, caller: api.caller }, "compose cp", async (leased) =>
    (await planRunContext(apiOf(leased), program, project, service, { noDeps: true })).setUp(),
  );
}

/** Rejects with `COMPOSE_REFUSED` for a path that only a container has which does not run, or has no `tar`. */
export async function openPath(api: ProjectApi, wanted: ServicePath, keepsAttributes = false): Promise<PathAccess> {
  const { service: name, index } = wanted;
  const path = posix.resolve("/", wanted.path);
  const members = await readLiveServices(api, [name]);
  const [member] = members;
  const container = member && containersIn(member.workload).find((one) => one.name === member.container);
  if (member === undefined || container === undefined)
    return inHelper(api, await fromFiles(api, wanted), path, `${name} has no container`);
  const service = { workload: member.workload, container };
  const running = members.flatMap(podsOf).filter(isRunning);
  if ((index ?? 1) > Math.max(1, running.length)) throw refusal(`${name} has no container ${index}`);
  const pod = running[(index ?? 1) - 1];
  if (pod === undefined) return inHelper(api, service, path, `${name} is not running`);
  return (
    (await inRunning(api, service, pod, path, keepsAttributes)) ??
    inHelper(api, service, path, `the image of ${name} lacks sh or tar`)
  );
}

/** The indexes of the replicas that a copy into a service goes to: all, unless they share the path. */
export async function replicasAt(api: ProjectApi, { service, path, index }: ServicePath): Promise<readonly number[]> {
  if (index !== undefined) return [index];
  const [member] = await readLiveServices(api, [service]);
  const container = member && containersIn(member.workload).find((one) => one.name === member.container);
  if (!member || !container || sourceAt({ ...member, container }, posix.resolve("/", path)) === "volume") return [1];
  const count = podsOf(member).filter(isRunning).length;
  return Array.from({ length: Math.max(1, count) }, (_unused, position) => position + 1);
}
