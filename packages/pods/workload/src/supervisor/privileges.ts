import { existsSync, readFileSync } from "node:fs";
import type { RunUser } from "@revoada/fabric";
import { capabilityNames } from "../core/agent/capabilities.ts";
import { asUser, findTool, isRoot, withGroupsOf } from "./setup-tools.ts";

/** What a program may do beyond its user's rights. Capabilities are numbers. */
export interface Privileges {
  readonly noNewPrivileges?: boolean | undefined;
  /** Absent: the bounding set of this process. */
  readonly bounding?: readonly number[] | undefined;
  /** A subset of `bounding`. */
  readonly ambient?: readonly number[] | undefined;
}

/** The names of the capabilities that this process has and can pass on. */
export function ownCapabilities(): readonly string[] {
  if (!isRoot || !existsSync("/proc/self/status")) return [];
  const status = readFileSync("/proc/self/status", "latin1");
  const maskOf = (set: string): bigint => BigInt(`0x${new RegExp(`^${set}:\\s*(\\w+)`, "m").exec(status)?.[1] ?? 0}`);
  const mask = maskOf("CapEff") & maskOf("CapBnd");
  return capabilityNames.filter((_, bit) => (mask >> BigInt(bit)) % 2n === 1n);
}

const exactly = (capabilities: readonly number[]): string =>
  ["-all", ...capabilities.map((number) => `+cap_${number}`)].join(",");

const isLimited = ({ bounding, ambient = [] }: Privileges): boolean => bounding !== undefined || ambient.length > 0;

/** The command prefix that switches to a user with these privileges. It may be empty. */
export function withPrivileges(user: RunUser | undefined, privileges: Privileges): readonly string[] {
  const { noNewPrivileges, bounding, ambient = [] } = privileges;
  const flags = [
    ...asUser(user).filter((word) => word.startsWith("--re") || word.includes("groups")),
    ...(user !== undefined || isLimited(privileges) ? [`--inh-caps=${exactly(ambient)}`] : []),
    ...(ambient.length === 0 ? [] : [`--ambient-caps=${exactly(ambient)}`]),
    ...(bounding === undefined ? [] : [`--bounding-set=${exactly(bounding)}`]),
    ...(noNewPrivileges === true ? ["--no-new-privs"] : []),
  ];
  return flags.length === 0 ? [] : [findTool("setpriv") ?? "setpriv", ...flags];
}

/** What `nsenter` needs to join a namespace of another user's process and to switch the user. */
const forJoining = new Set("DAC_OVERRIDE SETGID SETUID SYS_CHROOT SYS_PTRACE SYS_ADMIN".split(" "));

/**
 * Limits capabilities although nothing privileged may run after `nsenter`. Root regains its inheritable capabilities
 * at each exec, whatever its bounding set, so `nsenter` gets its own that way. With no_new_privs they are of no use to
 * another user, and the last command clears them.
 */
function aroundJoin(nsenter: readonly string[], user: RunUser, privileges: Privileges): readonly string[] {
  const { bounding, ambient = [] } = privileges;
  const needed = ownCapabilities().flatMap((name) => (forJoining.has(name) ? capabilityNames.indexOf(name) : []));
  // Ambient capabilities are otherwise lost with the user id 0.
  const keepAmbient = [`--ambient-caps=${exactly(ambient)}`, "--securebits=+no_setuid_fixup"];
  return [
    ...withGroupsOf(user),
    ...["setpriv", `--inh-caps=${exactly([...needed, ...ambient])}`],
    ...["setpriv", "--no-new-privs"],
    ...(bounding === undefined ? [] : [`--bounding-set=${exactly(bounding)}`]),
    ...(ambient.length === 0 ? [] : keepAmbient),
    ...[...nsenter, `--setuid=${user.uid}`],
    ...["setpriv", `--inh-caps=${exactly(ambient)}`],
  ];
}

/**
 * The command prefix that runs `nsenter` and then continues as the user. Unless the namespace `isTrusted`, the pod
 * controls every file in there: `nsenter` itself then switches the user, and setuid programs gain nothing.
 */
export function joinWithPrivileges(
  nsenter: readonly string[],
  user: RunUser | undefined,
  privileges: Privileges,
  isTrusted: boolean,
): readonly string[] {
  if (user === undefined)
    return [...nsenter, ...(isRoot ? [] : ["--user", "--preserve-credentials"]), ...withPrivileges(user, privileges)];
  if (isLimited(privileges))
    return isTrusted ? [...nsenter, ...withPrivileges(user, privileges)] : aroundJoin(nsenter, user, privileges);
  const allowsSetuid = isTrusted && privileges.noNewPrivileges !== true;
  return [...withGroupsOf(user), ...(allowsSetuid ? [] : ["--no-new-privs"]), ...nsenter, `--setuid=${user.uid}`];
}
