import { FabricError } from "@revoada/fabric";
import type { Pod } from "@revoada/workload/objects";
import { compact } from "../../compact.ts";
import type { CommandStream } from "../api/client.ts";
import { refusal } from "../api/errors.ts";
import { apiOf, type ProjectApi, type ProjectTarget } from "../api/project-api.ts";
import { readLiveServices, selectServices } from "../cluster/live-services.ts";
import { dockerExecWords } from "../cluster/pod-script.ts";
import { isRunning, podsOf, stateOfService } from "../cluster/service-state.ts";
import { containerOf } from "../cluster/workloads.ts";

/** Takes the user, then the command. Images bring one of these programs to drop root. */
const asUser = `user=$1; shift
if [ "$user" = "$(id -u)" ] || [ "$user" = "$(id -un 2>/dev/null)" ]; then exec "$@"; fi
if [ "$(id -u)" != 0 ]; then echo "--user needs a container that runs as root" >&2; exit 126; fi
for tool in gosu su-exec; do if command -v $tool >/dev/null; then exec $tool "$user" "$@"; fi; done
exec su -s /bin/sh -c 'PATH=$0; exec "$@"' -- "$(id -un "$user" 2>/dev/null || echo "$user")" "$PATH" "$@"`;

/** A command for the container of a service. */
export interface ExecOptions {
  readonly service: string;
  readonly command: readonly string[];
  /** Which of several replicas, from 1. */
  readonly index?: number | undefined;
  readonly user?: string | undefined;
  readonly directory?: string | undefined;
  /** Each as `NAME=VALUE`. */
  readonly variables?: readonly string[] | undefined;
  readonly tty?: boolean | undefined;
  /** The stream ends once the command has started. */
  readonly detaches?: boolean | undefined;
}

/** For a node of an earlier release: programs of the image set the user, directory and variables. */
function withImagePrograms({ command, user, directory, variables = [] }: ExecOptions): readonly string[] {
  return [
    ...(user === undefined ? [] : ["sh", "-c", asUser, "sh", user]),
    ...(directory === undefined ? [] : ["sh", "-c", 'cd -- "$1" && shift && exec "$@"', "sh", directory]),
    ...(variables.length === 0 ? [] : ["env", ...variables]),
    ...command,
  ];
}

async function appliesOptions({ client, caller }: ProjectApi, path: string, container: string): Promise<boolean> {
  const call = { container, command: dockerExecWords({}), stdin: false, tty: false };
  using stream = await client.exec(path, call, caller.signal);
  for await (const { channel, bytes } of stream.receive())
    if (channel === "exit") return (JSON.parse(Buffer.from(bytes).toString()) as { code?: number }).code === 0;
  throw new FabricError("AGENT_FAILED", "the connection to the pod was lost");
}

async function commandOf(api: ProjectApi, pod: Pod, options: ExecOptions): Promise<readonly string[]> {
  const { service, user, directory, variables: environment, detaches } = options;
  // Nodes take only absolute paths, as Docker does. Release 0.5.0 has accepted others.
  const isRelative = directory?.startsWith("/") === false;
  const command = withImagePrograms({ service, command: options.command, ...(isRelative && { directory }) });
  const workingDirectory = isRelative ? undefined : directory;
  const wanted = compact({ user, workingDirectory, environment, detach: detaches || undefined });
  if (Object.keys(wanted).length === 0) return command;
  if (await appliesOptions(api, api.pathOf("Pod", pod.metadata.name), containerOf(pod)))
    return [...dockerExecWords(wanted), ...command];
  if (detaches === true) throw refusal(`--detach needs a later release of Revoada on node ${pod.spec.nodeName}`);
  return withImagePrograms(options);
}

/** Starts a command in a service's container. Rejects with `COMPOSE_SERVICE_FAILED` if that does not run. */
export async function execInService(target: ProjectTarget, options: ExecOptions): Promise<CommandStream> {
  const api = apiOf(target);
  const { service: name, index = 1, tty = false } = options;
  const remedy = `Use revoada compose run --rm ${name} COMMAND, or revoada compose cp for its files`;
  if ((await readLiveServices(api, [])).length === 0)
    throw new FabricError(
      "FACE_RESOURCE_NOT_FOUND",
      `the project ${api.namespace} is not up at ${api.client.origin}. ${remedy}`,
    );
  const services = await selectServices(api, [name]);
  const running = services.flatMap(podsOf).filter(isRunning);
  const pod = running[index - 1];
  if (pod === undefined) {
    const state = services.map((service) => stateOfService(service).text).join("; ");
    const why = running.length > 0 ? `has no container ${index}` : `is not running: ${state}. ${remedy}`;
    throw new FabricError("COMPOSE_SERVICE_FAILED", `${name} ${why}`);
  }
  const call = {
    container: containerOf(pod),
    command: await commandOf(api, pod, options),
    stdin: options.detaches !== true,
    tty,
  };
  return api.client.exec(api.pathOf("Pod", pod.metadata.name), call, api.caller.signal);
}
