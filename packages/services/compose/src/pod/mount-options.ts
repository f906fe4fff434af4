/** The options of a service's mounts that a pod has no field for. */
import { posix } from "node:path";
import type { DockerOptions } from "@revoada/workload/internal/objects";
import { compact } from "../compact.ts";
import type { Context } from "../context.ts";
import type { Fields } from "../fields.ts";
import type { Service } from "../project.ts";
import type { PlacedMount } from "../storage/place.ts";
import { fileObjectOwners } from "./file-objects.ts";

type Mounts = NonNullable<DockerOptions["mounts"]>;
type MountOptions = Mounts[string];

const restrictions = ["noexec", "nosuid", "nodev"];
/** These ask for what a mount is anyway, or the mount itself has them. */
const settled = /^(|ro|rw|exec|suid|dev|defaults|r?bind|addr=.*|size=\d+[kmg]?|(no|rel|nodir|strict)atime)$/i;
/** These tune an NFS client, whose defaults give the same files. */
const tuning =
  /^((nfs|minor|mount)?vers=.*|[rw]size=.*|timeo=.*|retrans=.*|retry=.*|nconnect=.*|ac(timeo|reg|dir).*|(mount)?proto=tcp|sec=sys|port=2049|tcp|hard|soft|(no)?intr|(no)?lock|local_lock=.*|async|[bf]g|_netdev|nofail|(no)?auto|(no)?fsc|(no)?resvport|x-.*)$/;
const recursion: Readonly<Record<string, readonly string[]>> = {
  enabled: [],
  writable: [],
  disabled: ["bind"],
  readonly: ["rro"],
};

/** Reads options as mount(8) takes them. */
function parse(fields: Fields, key: string, list: string, isInMemory: boolean): MountOptions {
  const flags: string[] = [];
  const numbers: Record<string, number> = {};
  for (const option of list.split(",")) {
    const [name = "", value = ""] = option.split("=");
    if (restrictions.includes(option)) flags.push(option);
    else if (isInMemory && /^[ug]id=\d{1,9}$/.test(option)) numbers[name] = Number(value);
    else if (isInMemory && /^mode=0*1?[0-7]{1,3}$/.test(option)) numbers[name] = Number.parseInt(value, 8);
    else if (tuning.test(option) && !isInMemory)
      fields.warn(key, `the option ${name} has no effect: the node's defaults apply`);
    // Only its name, because a value may be a password.
    else if (!settled.test(option))
      fields.refuse(key, `the option ${name} is not supported${value && ", or not with this value"}`);
  }
  return compact({ flags, ...numbers });
}

/** The entry of the file that asks for a mount. It is missing for one of `tmpfs`, `volumes_from` or the image. */
function entryOf({ service, origin }: PlacedMount): Fields | undefined {
  return [...service.fields.list("volumes"), ...service.fields.list("devices")].find(({ path }) => path === origin);
}

function tmpfsOptions(mount: PlacedMount): MountOptions {
  const { fields } = mount.service;
  const entry = entryOf(mount)?.child("tmpfs");
  if (entry === undefined) {
    const written = fields.texts("tmpfs").map((text) => text.split(":"));
    const [, list = ""] = written.findLast(([path = ""]) => posix.resolve("/", path) === mount.target) ?? [];
    return parse(fields, "tmpfs", list, true);
  }
  const mode = entry.number("mode");
  // The Compose specification's own example is 1777, which YAML reads as decimal.
  if (mode === undefined || mode === 1777) return {};
  if (Number.isInteger(mode) && mode <= 0o1777) return { mode };
  return entry.refuse("mode", `expected an octal mode up to 01777, got the decimal number ${mode}`) ?? {};
}

function deviceOptions(mount: PlacedMount): MountOptions {
  const entry = entryOf(mount);
  const permissions = entry?.text("permissions") ?? "rwm";
  if (!/^[rwm]{1,3}$/.test(permissions))
    entry?.refuse("permissions", `expected any of r, w and m, got "${permissions}"`);
  // Every container may create device nodes.
  return permissions.includes("r") && permissions.includes("w") ? {} : { permissions };
}

/** The options of a volume's definition, unless its settings have given it another place. */
export function driverOptionsOf({ root, settings }: Context, { kind, volume, place }: PlacedMount): string {
  if (kind !== "named" || place === undefined || place.type === "claim" || settings.has(`volumes.${volume}.nfs`))
    return "";
  return root.child("volumes").child(volume, "*").child("driver_opts").text("o") ?? "";
}

function bindOptions(mount: PlacedMount): MountOptions {
  const { service, propagation, place, mustExist } = mount;
  const bind = entryOf(mount)?.child("bind");
  const recursive = bind?.text("recursive") ?? "enabled";
  if (!Object.hasOwn(recursion, recursive)) bind?.refuse("recursive", `${recursive} is not supported`);
  // Without that capability it can mount nothing, so there is nothing to share. A privileged pod has a field for it.
  const mayMount = service.fields.texts("cap_add").some((name) => /^(CAP_)?(ALL|SYS_ADMIN)$/i.test(name));
  const isShared = propagation?.endsWith("shared") === true && mayMount && service.fields.flag("privileged") !== true;
  const isOfHost = place === undefined || place.type === "host";
  return compact({
    flags: [...(recursion[recursive] ?? []), ...(isShared ? ["rshared"] : [])],
    mustExist: (mustExist === true && isOfHost) || undefined,
  });
}

function optionsOf(context: Context, mount: PlacedMount): MountOptions {
  const { kind, volume, place, isDevice } = mount;
  if (isDevice) return deviceOptions(mount);
  if (kind === "tmpfs") return tmpfsOptions(mount);
  if (kind !== "named") return bindOptions(mount);
  const definition = context.root.child("volumes").child(volume, "*");
  return parse(definition, "driver_opts", driverOptionsOf(context, mount), place?.type === "memory");
}

export function mountOptionsOf(context: Context, service: Service, mounts: readonly PlacedMount[]): Mounts {
  // A volume wins over a config or secret at its path.
  const ofVolumes = mounts.map((mount) => [mount.target, optionsOf(context, mount)] as const);
  return compact({ ...fileObjectOwners(context, service), ...Object.fromEntries(ofVolumes) }) as Mounts;
}
