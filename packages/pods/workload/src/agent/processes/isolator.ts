import { PodRuntimeError, type RunIsolation, type RunUser } from "@revoada/fabric";
import { capabilityNames, harmlessCapability } from "../../core/agent/capabilities.ts";
import { describeIsolation } from "../../core/agent/isolation.ts";
import type { LaunchCommand } from "../../supervisor/launch.ts";
import { unshareMounts } from "../../supervisor/mount-namespace.ts";
import { ownCapabilities, type Privileges } from "../../supervisor/privileges.ts";
import { findTool, isRoot } from "../../supervisor/setup-tools.ts";
import { resolvePathRules, runTool } from "./user-paths.ts";

/** Why this node cannot enforce each kind of isolation; undefined where it can. */
interface Obstacles {
  readonly privileges: string | undefined;
  readonly capabilities: string | undefined;
  readonly paths: string | undefined;
}

let mayMount = false;

async function findObstacles(needsPaths: boolean): Promise<Obstacles> {
  const missing = ["setpriv", "mount", "unshare", "nsenter"].find((name) => findTool(name) === undefined);
  const common = missing && `this node lacks ${missing} (package util-linux)`;
  if (common !== undefined) return { privileges: common, capabilities: common, paths: common };
  if (needsPaths)
    mayMount ||= (await runTool([...unshareMounts, "mount", "-n", "-t", "tmpfs", "tmpfs", "/dev"])) !== undefined;
  const lack = isRoot ? "the daemon lacks CAP_SETPCAP" : "the daemon is not root";
  return {
    privileges: undefined,
    capabilities: ownCapabilities().includes("SETPCAP") ? undefined : lack,
    paths: mayMount ? undefined : "the daemon may not create mount namespaces",
  };
}

/** One message for each reason. */
function notesOn(isolation: RunIsolation, obstacles: Obstacles): readonly string[] {
  const { noNewPrivileges = false, paths = [], ...capabilities } = isolation;
  const parts = [
    { reason: obstacles.privileges, names: describeIsolation({ noNewPrivileges }) },
    { reason: obstacles.capabilities, names: describeIsolation(capabilities) },
    { reason: obstacles.paths, names: describeIsolation({ paths }) },
  ].filter(({ reason, names }) => reason !== undefined && names.length > 0);
  return [...Map.groupBy(parts, ({ reason }) => reason)].map(
    ([reason, all]) => `not enforced, because ${reason}: ${all.flatMap(({ names }) => names).join(", ")}`,
  );
}

/** What no program of this node gets, whatever it asks for. */
export async function unenforcedOnNode(): Promise<readonly string[]> {
  const all = { noNewPrivileges: true, boundingCapabilities: [], ambientCapabilities: [harmlessCapability] };
  return notesOn({ ...all, paths: [{ path: "/", access: "read-only" }] }, await findObstacles(true));
}

const numbersOf = (names: readonly string[]): readonly number[] =>
  capabilityNames.flatMap((name, number) => (names.includes(name) ? number : []));

function grantCapabilities(
  { boundingCapabilities: bounding, ambientCapabilities = [] }: RunIsolation,
  allowsRoot: boolean,
): { readonly privileges: Privileges; readonly notes: readonly string[] } {
  const own = ownCapabilities();
  const refusalOf = (name: string): string => {
    if (bounding?.includes(name) === false) return "the bounding set lacks it";
    if (name !== harmlessCapability && !allowsRoot) return "programs may not act as root on this node";
    return own.includes(name) ? "" : "the daemon lacks it";
  };
  const byRefusal = Map.groupBy(ambientCapabilities, refusalOf);
  return {
    privileges: { bounding: bounding && numbersOf(bounding), ambient: numbersOf(byRefusal.get("") ?? []) },
    notes: [...byRefusal].flatMap(([reason, names]) =>
      reason === "" ? [] : `not granted, because ${reason}: ${names.map((name) => `CAP_${name}`).join(", ")}`,
    ),
  };
}

/** The variables of `RunIsolation.switchesUser`. */
function switchVariables(
  { uid, gid, groups }: RunUser,
  { bounding, ambient = [] }: Privileges,
): Record<string, string> {
  return {
    SWITCH_IDS: [uid, gid, ...groups].join(" "),
    SWITCH_AMBIENT: ambient.join(" "),
    ...(bounding === undefined ? {} : { SWITCH_BOUNDING: bounding.join(" ") }),
  };
}

/** What decides how much isolation a program gets. */
export interface IsolationContext {
  /** The node's policy lets programs run as the daemon's user. */
  readonly allowsNodeUser: boolean;
  /** Holds the program's private directories. */
  readonly directory: string;
}

/** Adds to a command as much of `isolation` as this node can enforce and allows. The notes name the rest. */
export async function isolate(
  command: LaunchCommand,
  isolation: RunIsolation,
  context: IsolationContext,
): Promise<{ readonly command: LaunchCommand; readonly notes: readonly string[] }> {
  const { user, ...asDaemon } = command;
  const { paths: rules = [] } = isolation;
  if (isolation.refusesRoot === true && (user?.uid ?? process.getuid?.()) === 0)
    throw new PodRuntimeError(
      "RUNTIME_FORBIDDEN_USER",
      "container has runAsNonRoot and would run as root: set runAsUser",
    );
  const allowsRoot = isRoot && context.allowsNodeUser;
  const obstacles = await findObstacles(rules.length > 0);
  const granted = grantCapabilities(obstacles.capabilities === undefined ? isolation : {}, allowsRoot);
  const noNewPrivileges = isolation.noNewPrivileges === true && obstacles.privileges === undefined;
  const startsAsRoot = isolation.switchesUser === true && isolation.refusesRoot !== true && allowsRoot;
  const needed = rules.filter(
    ({ isOpening }) => obstacles.paths === undefined && !(startsAsRoot && isOpening === true),
  );
  const paths = await resolvePathRules(needed, user, context.directory);
  const variables = startsAsRoot ? switchVariables(user ?? { uid: 0, gid: 0, groups: [] }, granted.privileges) : {};
  return {
    command: {
      ...(startsAsRoot ? asDaemon : command),
      environment: { ...command.environment, ...variables },
      privileges: { ...(startsAsRoot ? {} : granted.privileges), noNewPrivileges },
      paths,
    },
    notes: [...notesOn(isolation, obstacles), ...granted.notes],
  };
}
