/** The security settings of a service that a pod has no field for. */
import { posix } from "node:path";
import { deviceRulePattern, deviceRuleRefusal, seccompProfileProblem } from "@revoada/workload/internal/controller";
import type { DockerOptions } from "@revoada/workload/internal/objects";
import { compact } from "../compact.ts";
import type { Context } from "../context.ts";
import type { Fields } from "../fields.ts";
import { type Project, type Service, usesHostNetwork } from "../project.ts";
import { localAt } from "../storage/local-files.ts";
import type { PlacedMount } from "../storage/place.ts";
import { securityOptionsOf } from "./security.ts";

/** It travels in an annotation, of which a pod can have 256 KiB. Docker's default profile has about 10. */
const maxProfileBytes = 65_536;

/** The file of a service's own seccomp profile. */
export function seccompPathOf({ directory }: Project, { fields }: Service): string | undefined {
  const [, value] = securityOptionsOf(fields).findLast(([name]) => name === "seccomp") ?? [];
  return value === undefined || ["unconfined", "builtin"].includes(value)
    ? undefined
    : posix.resolve("/", directory, value);
}

function seccompOf(context: Context, service: Service): string | undefined {
  const path = seccompPathOf(context, service);
  // A service that is left alone keeps the profile that it has.
  if (path === undefined || context.options.untouched?.includes(service.name)) return undefined;
  const refuse = (why: string): undefined => service.fields.refuse("security_opt", `${path}: ${why}`);
  const local = localAt(context, path);
  if (local.type === "unread") return refuse(local.reason);
  if (local.type !== "file") return refuse("there is no such file");
  // Without its spaces. It is not parsed and printed, because its numbers have 64 bits.
  const text = Buffer.from(local.content).toString();
  const profile = text.replaceAll(/("(?:[^"\\]|\\.)*")|\s+/g, "$1");
  if (profile.length > maxProfileBytes)
    return refuse(`the seccomp profile is larger than ${maxProfileBytes / 1024} KiB`);
  const problem = seccompProfileProblem(text);
  return problem === undefined ? profile : refuse(problem);
}

function deviceRulesOf(fields: Fields, hostPaths: readonly string[]): readonly string[] {
  const rules = fields.texts("device_cgroup_rules");
  // It may open every device.
  if (fields.flag("privileged") === true) return [];
  for (const rule of rules) {
    const isValid = deviceRulePattern.test(rule);
    const refusal = isValid ? deviceRuleRefusal(rule, hostPaths) : `expected a rule such as c 189:* rw, got "${rule}"`;
    if (refusal !== undefined) fields.refuse("device_cgroup_rules", refusal);
  }
  return rules;
}

function cgroupNamespaceOf(fields: Fields, hostPaths: readonly string[]): DockerOptions["cgroupNamespace"] {
  const mode = fields.text("cgroup") || undefined;
  if (mode === undefined || mode === "private") return mode;
  if (mode !== "host") return fields.refuse("cgroup", `expected host or private, got "${mode}"`);
  if (fields.flag("privileged") === true || hostPaths.length > 0) return mode;
  return fields.refuse("cgroup", "host needs privileged: true, or a mount such as /sys/fs/cgroup");
}

function hostPathOf({ kind, volume, place }: PlacedMount): readonly string[] {
  if (place?.type === "host") return [place.path];
  return kind === "system" && place === undefined ? [volume] : [];
}

export function confinementOf(context: Context, service: Service, mounts: readonly PlacedMount[]): DockerOptions {
  const { fields } = service;
  const hostPaths = mounts.flatMap(hostPathOf);
  const uts = fields.text("uts");
  if (uts && (uts !== "host" || !usesHostNetwork(service)))
    fields.refuse("uts", "only a service with network_mode: host can share the machine's name");
  const forbidsGains = securityOptionsOf(fields).some(
    ([name, value]) => name === "no-new-privileges" && value !== "false",
  );
  return compact({
    seccomp: seccompOf(context, service),
    noNewPrivileges: (forbidsGains && fields.flag("privileged")) || undefined,
    deviceRules: deviceRulesOf(fields, hostPaths),
    cgroupNamespace: cgroupNamespaceOf(fields, hostPaths),
  });
}
