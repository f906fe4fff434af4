import { release } from "node:os";
import type { RunDockerOptions, RunSpec } from "@revoada/fabric";
import { stringifyJson } from "@revoada/utils";
import { type DockerSeccompProfile, ociSeccompOf } from "../core/seccomp.ts";
import type { CriClient } from "../cri/client.ts";
import { amendedResources, type OciResources } from "./spec-limits.ts";

const unlimited = 2n ** 64n - 1n;
/** These need no change of the spec. */
const appliedEarlier = new Set(["user", "fill", "anonymousVolumes", "awaitsAttach", "oomScoreDiscount", "hostGateway"]);

interface OciSpec {
  readonly process: {
    readonly user: { readonly umask?: number };
    readonly env?: readonly string[];
    readonly rlimits?: readonly { readonly type: string }[];
    readonly capabilities?: { readonly bounding?: readonly string[] };
  };
  readonly mounts: readonly { readonly destination: string; readonly options?: readonly string[] }[];
  readonly linux: {
    readonly resources?: OciResources;
    readonly namespaces: readonly { readonly type: string }[];
  };
}

function keepLargeIntegers(_key: string, value: unknown, { source = "" }: { readonly source?: string } = {}): unknown {
  return /^-?\d{16,}$/.test(source) ? BigInt(source) : value;
}

/** The OCI spec of a container, and the name of its type. */
export async function readStoredSpec(
  client: CriClient,
  id: string,
): Promise<{ readonly typeUrl: string; readonly stored: OciSpec }> {
  const { typeUrl, value } = (await client.call("Get", { id })).container.spec;
  return { typeUrl, stored: JSON.parse(value, keepLargeIntegers) as OciSpec };
}

function amendedProcess(stored: OciSpec["process"], options: RunDockerOptions, user: RunSpec["user"] = {}): object {
  const { ulimits = {}, umask, noNewPrivileges } = options;
  const rlimits = Object.entries(ulimits).map(([name, { soft, hard }]) => ({
    type: `RLIMIT_${name.toUpperCase()}`,
    soft: soft < 0 ? unlimited : soft,
    hard: hard < 0 ? unlimited : hard,
  }));
  const others = (stored.rlimits ?? []).filter(({ type }) => !rlimits.some((one) => one.type === type));
  // With an explicit group, Docker leaves out the groups that the user has in the image.
  const groups = user.gid === undefined ? {} : { additionalGids: [user.gid, ...(user.groups ?? [])] };
  return {
    ...stored,
    user: { ...stored.user, ...groups, ...(umask !== undefined && { umask }) },
    rlimits: [...others, ...rlimits],
    ...(noNewPrivileges === true && { noNewPrivileges }),
  };
}

function amendedMounts(stored: OciSpec["mounts"], { mounts }: RunDockerOptions): OciSpec["mounts"] {
  return stored.map((mount) => {
    // The runtime has shared the mount already.
    const flags = mounts?.[mount.destination]?.flags?.filter((flag) => flag !== "rshared") ?? [];
    const kept = (mount.options ?? []).filter((flag) => flag !== "rbind" || !flags.includes("bind"));
    return flags.length === 0 ? mount : { ...mount, options: [...kept, ...flags] };
  });
}

async function amendedLinux(stored: OciSpec, options: RunDockerOptions): Promise<object> {
  const { seccomp, cgroupNamespace } = options;
  const { resources = {}, namespaces } = stored.linux;
  const capabilities = stored.process.capabilities?.bounding ?? [];
  const subject = { architecture: process.arch, kernelRelease: release(), capabilities };
  const profile = seccomp && (JSON.parse(seccomp, keepLargeIntegers) as DockerSeccompProfile);
  const others = namespaces.filter(({ type }) => type !== "cgroup");
  return {
    ...stored.linux,
    resources: await amendedResources(resources, options),
    ...(profile && { seccomp: ociSeccompOf(profile, subject) }),
    ...(cgroupNamespace && { namespaces: cgroupNamespace === "host" ? others : [...others, { type: "cgroup" }] }),
  };
}

/** Sets what CRI has no field for. containerd stores the OCI spec of a created container, and reads it again at the start. */
export async function amendStoredSpec(
  client: CriClient,
  id: string,
  { container, user, limits }: RunSpec,
): Promise<void> {
  const options = { ...(limits.processes !== undefined && { pidsLimit: limits.processes }), ...container?.docker };
  const explicit = container?.docker && user;
  if (explicit?.gid === undefined && Object.keys(options).every((name) => appliedEarlier.has(name))) return;
  const { typeUrl, stored } = await readStoredSpec(client, id);
  const value = stringifyJson({
    ...stored,
    process: amendedProcess(stored.process, options, explicit),
    mounts: amendedMounts(stored.mounts, options),
    linux: await amendedLinux(stored, options),
  });
  await client.call("Update", { container: { id, spec: { typeUrl, value } }, updateMask: { paths: ["spec"] } });
}
