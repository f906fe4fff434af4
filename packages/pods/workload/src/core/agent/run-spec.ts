import type { RequestedUser, RunLimits, RunMount, RunPort, RunSpec } from "@revoada/fabric";
import { isSingletonPod } from "../../contract/pod-marks.ts";
import { parseQuantity } from "../../helpers/quantity.ts";
import type { Container } from "../../types/container.ts";
import type { Pod } from "../../types/pod.ts";
import { expander } from "./expand.ts";
import { roundUp } from "./fields.ts";

/** The declared ports of a pod, except SCTP, which is not supported. */
export function portsOfPod({ spec }: Pod): readonly RunPort[] {
  return [...(spec.initContainers ?? []), ...spec.containers].flatMap(({ ports = [] }) =>
    ports.flatMap(({ name = "", containerPort, hostPort = 0, protocol = "TCP" }) =>
      protocol === "SCTP" ? [] : [{ name, containerPort, protocol, ...(hostPort === 0 ? {} : { hostPort }) }],
    ),
  );
}

/** The requested user. The container's security context overrides the pod's. */
export function requestedUser(pod: Pod, { securityContext = {} }: Container): RequestedUser {
  const { runAsUser, runAsGroup, supplementalGroups = [], fsGroup } = pod.spec.securityContext ?? {};
  const uid = securityContext.runAsUser ?? runAsUser;
  const gid = securityContext.runAsGroup ?? runAsGroup;
  const groups = [...new Set([...supplementalGroups, ...(fsGroup === undefined ? [] : [fsGroup])])];
  return {
    ...(uid === undefined ? {} : { uid }),
    ...(gid === undefined ? {} : { gid }),
    ...(groups.length === 0 ? {} : { groups }),
  };
}

export function limitsOf({ resources = {} }: Container): RunLimits {
  const { limits, requests } = resources;
  // A limit of 0 means no limit.
  const memoryBytes = parseQuantity(limits?.["memory"]) || undefined;
  const cpu = parseQuantity(limits?.["cpu"]) || undefined;
  const cpuRequest = parseQuantity(requests?.["cpu"]);
  return {
    ...(memoryBytes === undefined ? {} : { memoryBytes: Math.ceil(memoryBytes) }),
    ...(cpu === undefined ? {} : { cpuMillis: roundUp(cpu * 1000) }),
    ...(cpuRequest === undefined ? {} : { cpuRequestMillis: roundUp(cpuRequest * 1000) }),
  };
}

/** A container with everything resolved, for one run. */
export function runSpecOf(
  pod: Pod,
  container: Container,
  resolved: {
    readonly run: number;
    readonly environment: Readonly<Record<string, string>>;
    readonly mounts: readonly RunMount[];
  },
): RunSpec {
  const { name, image, command = [], args = [], workingDir, stdin = false } = container;
  const { run, environment, mounts } = resolved;
  const expand = expander(environment);
  return {
    name,
    run,
    command: command.map(expand),
    args: args.map(expand),
    environment,
    user: requestedUser(pod, container),
    limits: limitsOf(container),
    mounts,
    stdin,
    exclusive: isSingletonPod(pod),
    ...(image === undefined || image === "" ? {} : { image }),
    ...(workingDir === undefined ? {} : { workingDirectory: workingDir }),
  };
}
