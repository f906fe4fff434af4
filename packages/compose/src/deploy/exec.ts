import { FabricError } from "@revoada/fabric";
import type { CommandStream } from "./client.ts";
import { selectServices } from "./members.ts";
import { apiOf, type ProjectTarget } from "./project-api.ts";
import { isRunning, podsOf, stateOfService } from "./service-state.ts";
import { containerOf } from "./workloads.ts";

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
}

/** The Kubernetes API takes only a command, so programs of the image set the user, directory and variables. */
function commandOf({ command, user, directory, variables = [] }: ExecOptions): readonly string[] {
  return [
    ...(user === undefined ? [] : ["sh", "-c", asUser, "sh", user]),
    ...(directory === undefined ? [] : ["sh", "-c", 'cd -- "$1" && shift && exec "$@"', "sh", directory]),
    ...(variables.length === 0 ? [] : ["env", ...variables]),
    ...command,
  ];
}

/** Starts a command in a service's container. Rejects with `COMPOSE_SERVICE_FAILED` if that does not run. */
export async function execInService(target: ProjectTarget, options: ExecOptions): Promise<CommandStream> {
  const api = apiOf(target);
  const { service: name, index = 1, tty = false } = options;
  const services = await selectServices(api, [name]);
  const running = services.flatMap(podsOf).filter(isRunning);
  const pod = running[index - 1];
  if (pod === undefined) {
    const state = services.map((service) => stateOfService(service).text).join("; ");
    const why = running.length > 0 ? `has no container ${index}` : `is not running: ${state}`;
    throw new FabricError("COMPOSE_SERVICE_FAILED", `${name} ${why}`);
  }
  const call = { container: containerOf(pod), command: commandOf(options), stdin: true, tty };
  return api.client.exec(api.pathOf("Pod", pod.metadata.name), call, api.caller.signal);
}
