import type { RunIsolation, RunPathRule } from "@revoada/fabric";
import { capabilityNames, harmlessCapability } from "@revoada/workload/internal/controller";
import { commandKeys, directories, type Settings } from "./settings.ts";
import type { MachineFacts } from "./specifiers.ts";

/** Leaves the specifiers of a user's directories to the node, which builds the sandbox before a shim can be asked. */
export const nodeSpecifiers: MachineFacts = Object.fromEntries([..."htSCLE"].map((letter) => [letter, `/%${letter}`]));

const homes = ["/home", "/root", "/run/user"];
/** The last four are links into /usr on most systems. */
const systemDirectories = ["/usr", "/boot", "/efi", "/bin", "/sbin", "/lib", "/lib64"];
const streamKeys = ["StandardInput", "StandardOutput", "StandardError"] as const;

const optional = (paths: readonly string[], access: RunPathRule["access"]): RunPathRule[] =>
  paths.map((path) => ({ path, access, isOptional: true }));

const isBelow = (path: string, directory: string): boolean => path.startsWith(`${directory}/`);

function systemRules({ ProtectSystem }: Settings): RunPathRule[] {
  if (ProtectSystem === "no") return [];
  if (ProtectSystem === "strict")
    return [{ path: "/", access: "read-only" }, ...optional(["/dev", "/proc", "/sys", ...homes], "writable")];
  return optional([...systemDirectories, ...(ProtectSystem === "full" ? ["/etc"] : [])], "read-only");
}

function restrictions(settings: Settings): RunPathRule[] {
  const { ProtectHome, PrivateTmp } = settings;
  const listed = (paths: readonly string[], access: RunPathRule["access"]): RunPathRule[] =>
    paths.map((text) => ({ path: text.replace(/^-?\+?/, ""), access, isOptional: text.startsWith("-") }));
  const homeAccess = { yes: "hidden", tmpfs: "empty", "read-only": "read-only" } as const;
  const covers = [
    ...(ProtectHome === "no" ? [] : optional(homes, homeAccess[ProtectHome])),
    ...listed(settings.InaccessiblePaths, "hidden"),
  ];
  // As in systemd, these settings do not reveal what another hides.
  const isVisible = ({ path }: RunPathRule): boolean =>
    !covers.some((cover) => cover.access !== "read-only" && isBelow(path, cover.path));
  return [
    ...systemRules(settings),
    ...covers,
    ...(PrivateTmp ? optional(["/tmp", "/var/tmp"], "private") : []),
    ...[...listed(settings.ReadOnlyPaths, "read-only"), ...listed(settings.ReadWritePaths, "writable")].filter(
      isVisible,
    ),
  ];
}

function ownDirectories(settings: Settings): RunPathRule[] {
  return (Object.keys(directories) as (keyof typeof directories)[]).flatMap((key) =>
    settings[key].map((path) => ({
      path: `/%${directories[key]}/${path.replaceAll("%", "%%")}`,
      access: "writable" as const,
      isOptional: true,
      create: { type: "directory" as const, mode: settings[`${key}Mode`] },
    })),
  );
}

/** The files that systemd opens outside the sandbox. A shim that is not root is inside it. */
function openings(settings: Settings): RunPathRule[] {
  const common = { isOptional: true, isOpening: true };
  const streams = streamKeys.flatMap((key): RunPathRule[] => {
    const path = /^(?:file|append|truncate):(.*)/s.exec(settings[key])?.[1];
    if (path === undefined) return [];
    if (key === "StandardInput") return [{ path, access: "read-only", ...common }];
    return [{ path, access: "writable", create: { type: "file", mode: 0o666 & ~settings.UMask }, ...common }];
  });
  const variables = settings.environmentFiles.map((pattern) =>
    pattern.replace(/^-/, "").replace(/\/[^/]*[*?[{].*/s, ""),
  );
  return [...streams, ...variables.map((path) => ({ path: path || "/", access: "read-only" as const, ...common }))];
}

/** The settings that systemd applies as root, before it changes the user. */
function rootSettings(settings: Settings): string[] {
  const isPrivileged = (key: (typeof commandKeys)[number]): boolean =>
    settings[key].some(({ prefixes }) => /[+!]/.test(prefixes));
  return [
    ...(settings.environmentFiles.length > 0 ? ["EnvironmentFile"] : []),
    ...streamKeys.filter((key) => settings[key].includes(":") && !settings[key].endsWith(":/dev/null")),
    ...(["Nice", "OOMScoreAdjust"] as const).filter((key) => settings[key] < 0),
    ...commandKeys.filter(isPrivileged),
  ];
}

/** Names what works as in systemd only on nodes that let units act as root. */
export function rootWarnings(settings: Settings): string[] {
  if (settings.User === "root" || settings.User === "0") return [];
  const where = "except on nodes with --processes own-user";
  const keys = rootSettings(settings).map((key) => `${key}=`);
  const powerful = settings.AmbientCapabilities.filter((name) => name !== harmlessCapability);
  return [
    ...(keys.length === 0 ? [] : [`applied with the rights of the unit's user, ${where}: ${keys.join(", ")}`]),
    ...(powerful.length === 0 ? [] : [`not granted, ${where}: ${powerful.map((name) => `CAP_${name}`).join(", ")}`]),
  ];
}

/** What the pod of a service asks of its node. `settings` were read with {@link nodeSpecifiers}. */
export function isolationOf(settings: Settings): RunIsolation {
  const { CapabilityBoundingSet: bounding, AmbientCapabilities: ambient } = settings;
  const rules = restrictions(settings);
  const isSandboxed = rules.some(({ access }) => access !== "writable");
  const needsRoot = rootSettings(settings).length > 0 || (isSandboxed && settings.conditions.length > 0);
  return {
    ...(bounding.length === capabilityNames.length ? {} : { boundingCapabilities: bounding }),
    ...(ambient.length === 0 ? {} : { ambientCapabilities: ambient }),
    ...(isSandboxed ? { paths: [...rules, ...ownDirectories(settings), ...openings(settings)] } : {}),
    ...(needsRoot ? { switchesUser: true } : {}),
  };
}
