/** Reads a command that begins with `dockerExecCommand`. */
import type { RunDockerExec } from "@revoada/fabric";
import { type DockerExecOptions, dockerExecCommand, dockerOptionsAnnotation } from "../../contract/docker-options.ts";
import { containersOf } from "../../helpers/pods.ts";
import type { Pod } from "../../types/pod.ts";
import { listOf } from "../engine/shape.ts";
import { closed, dockerOptionsOf, flag, matching, parse, userShape } from "./docker-options.ts";
import { isUnresolved, type Unresolved } from "./fields.ts";
import { requestedUser } from "./run-spec.ts";

const execShape = closed(
  {},
  {
    user: userShape,
    workingDirectory: matching("an absolute path", /^\//),
    environment: listOf(matching("NAME=VALUE", /^[^=]+=/)),
    detach: flag,
  },
);

/**
 * Only a container with Docker's options takes it. For any other, the right to `exec` must not grow into that of choosing a user, which so far needs
 * the right to change the pod.
 */
export function dockerExecOf(pod: Pod, name: string, json: string): RunDockerExec | Unresolved {
  const container = containersOf(pod).find((one) => one.name === name);
  const options = container && dockerOptionsOf(pod, container);
  if (container === undefined || options === undefined || isUnresolved(options))
    return { problem: `${dockerExecCommand} needs a container with the annotation ${dockerOptionsAnnotation}` };
  const parsed = parse<DockerExecOptions>("options", json, execShape, `${dockerExecCommand}:`);
  if (isUnresolved(parsed)) return parsed;
  const { runAsNonRoot = false } = { ...pod.spec.securityContext, ...container.securityContext };
  return { ...parsed.value, runAsNonRoot, groups: requestedUser(pod, container).groups ?? [] };
}
