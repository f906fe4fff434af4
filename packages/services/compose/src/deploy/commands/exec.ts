import { FabricError } from "@revoada/fabric";
import { compact } from "../../compact.ts";
import type { CommandStream } from "../api/client.ts";
import { apiOf, type ProjectTarget } from "../api/project-api.ts";
import { readLiveServices, selectServices } from "../cluster/live-services.ts";
import { dockerExecWords } from "../cluster/pod-script.ts";
import { isRunning, podsOf, stateOfService } from "../cluster/service-state.ts";
import { containerOf } from "../cluster/workloads.ts";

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

/** Returns the command, preceded by the words that make the node apply its options. */
function commandOf({ command, user, directory, variables: environment, detaches }: ExecOptions): readonly string[] {
  // Nodes take only absolute paths, as Docker does, so a shell enters a relative one.
  const isRelative = directory !== undefined && !directory.startsWith("/");
  const words = isRelative ? ["sh", "-c", 'cd -- "$1" && shift && exec "$@"', "sh", directory, ...command] : command;
  const workingDirectory = isRelative ? undefined : directory;
  const wanted = compact({ user, workingDirectory, environment, detach: detaches || undefined });
  return Object.keys(wanted).length === 0 ? words : [...dockerExecWords(wanted), ...words];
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
    command: commandOf(options),
    stdin: options.detaches !== true,
    tty,
  };
  return api.client.exec(api.pathOf("Pod", pod.metadata.name), call, api.caller.signal);
}
