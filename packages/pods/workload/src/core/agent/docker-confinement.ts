/** Pod Security does not read annotations. So an option that loosens a container needs a field of the spec that it does control. */
import type { DockerOptions } from "../../contract/docker-options.ts";
import type { Container } from "../../types/container.ts";
import type { PodSpec } from "../../types/pod.ts";
import type { Volume } from "../../types/volume.ts";

/** A rule of the devices cgroup, such as `c 189:* rw`. */
export const deviceRulePattern: RegExp = /^[abc] (\d{1,7}|\*):(\d{1,7}|\*) [rwm]{1,3}$/;

/** Why a container that mounts these paths of its node may not have a rule. It could create a node for any device that the rule allows. */
export function deviceRuleRefusal(rule: string, hostPaths: readonly string[]): string | undefined {
  if (hostPaths.some((path) => /^\/dev\/?$/.test(path))) return undefined;
  if (!/^c \d/.test(rule)) return `the rule ${rule} needs a mount of the machine's /dev`;
  if (hostPaths.some((path) => path.startsWith("/dev/"))) return undefined;
  return `the rule ${rule} needs a device or a mount from the machine's /dev`;
}

function* mountRefusals(
  spec: PodSpec,
  container: Container,
  { mounts = {}, devices = [] }: DockerOptions,
): Generator<string> {
  const { privileged, capabilities } = container.securityContext ?? {};
  const mayMount = privileged === true || capabilities?.add?.some((name) => /^(ALL|SYS_ADMIN)$/i.test(name)) === true;
  for (const [path, { flags = [], uid, gid, mode, permissions }] of Object.entries(mounts)) {
    const mount = container.volumeMounts?.find(({ mountPath }) => mountPath === path);
    const { emptyDir, projected } = volumeOf(spec, mount?.name) ?? {};
    // A container could replace a part of a writable volume.
    const isOwn = projected !== undefined || (emptyDir !== undefined && !mount?.subPath && !mount?.subPathExpr);
    if (mount === undefined) yield `nothing is mounted at ${path}`;
    if ((uid ?? gid ?? mode) !== undefined && !isOwn)
      yield `the owner and mode of ${path} need a whole emptyDir, or a projected volume`;
    if (permissions !== undefined && !devices.includes(path)) yield `the permissions of ${path} need a device`;
    if (flags.includes("rshared") && !mayMount) yield `rshared at ${path} needs the capability SYS_ADMIN`;
  }
}

function volumeOf({ volumes }: PodSpec, name: string | undefined): Volume | undefined {
  return volumes?.find((volume) => volume.name === name);
}

/** Why a container may not have its options. */
export function* confinementRefusals(spec: PodSpec, container: Container, options: DockerOptions): Generator<string> {
  const { privileged, seccompProfile, runAsNonRoot } = { ...spec.securityContext, ...container.securityContext };
  const hostPaths = (container.volumeMounts ?? []).flatMap(({ name }) => volumeOf(spec, name)?.hostPath?.path ?? []);
  yield* mountRefusals(spec, container, options);
  // The profile may allow everything.
  if (options.seccomp !== undefined && seccompProfile?.type !== "Unconfined")
    yield "seccomp needs the seccompProfile Unconfined, which it replaces";
  if (runAsNonRoot === true && (options.cpuWeight ?? options.oomScoreDiscount) !== undefined)
    yield "cpuWeight and oomScoreDiscount take from other pods, which runAsNonRoot forbids";
  if (privileged === true) return;
  if (options.cgroupNamespace === "host" && hostPaths.length === 0)
    yield "the host's cgroup namespace needs a privileged container, or a hostPath";
  for (const rule of options.deviceRules ?? []) {
    const refusal = deviceRuleRefusal(rule, hostPaths);
    if (refusal !== undefined) yield refusal;
  }
}
