/** Reads what each service mounts. */
import { posix } from "node:path";
import type { Fields } from "../fields.ts";
import { type Project, replicasOf, type Service } from "../project.ts";
import { volumeKey } from "../settings.ts";

export interface Mount {
  /** `relative` and `absolute` are bind mounts; `system` is one of a path that every machine has. */
  readonly kind: "named" | "anonymous" | "relative" | "absolute" | "system" | "tmpfs" | "scratch" | "image";
  /** What settings call it: `db`, `./data`, `/srv/media`, or `web/var/cache` if it is anonymous. */
  readonly volume: string;
  readonly service: Service;
  /** The key that asks for it. */
  readonly origin: string;
  readonly target: string;
  readonly isReadOnly: boolean;
  readonly isFilled?: boolean;
  /** A `VOLUME` of the image, which the file does not name. */
  readonly isOfImage?: boolean;
  readonly isDevice?: boolean;
  readonly mustExist?: boolean;
  readonly subPath?: string | undefined;
  readonly sizeBytes?: number | undefined;
  readonly propagation?: string | undefined;
}

type Source = Omit<Mount, "service" | "origin" | "target" | "isReadOnly">;

const systemTrees = ["/dev", "/proc", "/sys", "/run", "/var/run", "/lib/modules", "/usr/lib/modules"].concat([
  "/usr/share/zoneinfo",
  "/usr/share/ca-certificates",
  "/usr/share/fonts",
]);
const drivePrefix = /^[a-z]:\//i;
const systemFiles =
  /^\/etc\/(localtime|timezone|os-release|machine-id|hosts|resolv\.conf|ssl\/certs(\/ca-certificates\.crt)?)$/;

export const isWithin = (path: string, directory: string): boolean =>
  path === directory || path.startsWith(directory === "/" ? "/" : `${directory}/`);

/** The absolute path of a relative bind mount. */
export const localPathOf = ({ directory }: Project, volume: string): string => posix.resolve("/", directory, volume);

function isWrittenRelative({ outline }: Project, service: Service, target: string | undefined): boolean {
  const mounts = outline
    .child(service.isJob ? "jobs" : "services")
    .child(service.name)
    .list("volumes");
  return /^[^/~]/.test(mounts.find((mount) => mount.text("target") === target)?.text("source") ?? "");
}

function bindSource(project: Project, service: Service, fields: Fields): Source {
  const path = localPathOf(project, fields.text("source") ?? "");
  if (/\/(docker|podman)\.sock$/.test(path))
    fields.refuse(
      "",
      `${path} cannot be mounted, as nodes have no Docker daemon. Remove the mount if the app can do without, or else the service: --host replaces a proxy, and up an updater`,
    );
  const bind = fields.child("bind");
  const options = { mustExist: bind.flag("create_host_path") === false, propagation: bind.text("propagation") };
  const directory = localPathOf(project, ".");
  const isInside = directory !== "/" && isWithin(path, directory);
  if (isInside || isWrittenRelative(project, service, fields.text("target"))) {
    const relative = posix.relative(directory, path);
    // Nothing is at such a path here, so the app would start without its data.
    if (relative.includes("\\") || drivePrefix.test(relative))
      fields.refuse("", `${relative} is a Windows path. Write it with / and without a drive, such as ./data`);
    return { kind: "relative", volume: volumeKey(`./${relative}`), ...options };
  }
  const isSystem = systemFiles.test(path) || systemTrees.some((tree) => isWithin(path, tree));
  // Desktops mount disks there.
  return { kind: isSystem && !isWithin(path, "/run/media") ? "system" : "absolute", volume: path, ...options };
}

function subPathOf(fields: Fields): string | undefined {
  const path = fields.text("subpath");
  if (path?.split("/").includes("..")) return fields.refuse("subpath", `"${path}" must not contain ..`);
  return path && posix.join(".", path);
}

function sourceOf(project: Project, service: Service, fields: Fields, target: string): Source | undefined {
  const type = fields.text("type");
  const volume = fields.text("source") ?? "";
  if (type === "bind") return bindSource(project, service, fields);
  if (type === "tmpfs") return { kind: "tmpfs", volume: "", sizeBytes: fields.child("tmpfs").number("size") };
  if (type === "image") return { kind: "image", volume, subPath: subPathOf(fields.child("image")) };
  if (type !== "volume") return fields.refuse("type", `${type} is not supported: use volume, bind, tmpfs or image`);
  // The short syntax puts `:z` there, also for a volume.
  fields.child("bind").take("propagation");
  const options = fields.child("volume");
  const common = { isFilled: options.flag("nocopy") !== true, subPath: subPathOf(options) };
  if (volume !== "") return { kind: "named", volume, ...common };
  // Each run of a job is a new container.
  if (service.isJob) return { kind: "scratch", volume: "", ...common };
  if (replicasOf(service) <= 1) return { kind: "anonymous", volume: service.name + target, ...common };
  fields.warn("", "each replica has its own, which is deleted with its pod");
  return { kind: "scratch", volume: "", ...common };
}

function tmpfsMount(service: Service, text: string): Mount {
  const { fields } = service;
  const [path = "", list = ""] = text.split(":");
  const options = list.split(",");
  let sizeBytes: number | undefined;
  for (const option of options) {
    const [, digits, unit = ""] = /^size=(\d+)([kmg]?)$/.exec(option.toLowerCase()) ?? [];
    if (digits !== undefined) sizeBytes = Number(digits) * 1024 ** ["", "k", "m", "g"].indexOf(unit);
  }
  const target = posix.resolve("/", path);
  const isReadOnly = options.includes("ro");
  return { kind: "tmpfs", volume: "", service, origin: fields.at("tmpfs"), target, isReadOnly, sizeBytes };
}

function* ownMounts(project: Project, service: Service): Generator<Mount> {
  const shmBytes = service.fields.number("shm_size");
  if (shmBytes) yield tmpfsMount(service, `/dev/shm:size=${shmBytes}`);
  for (const text of service.fields.texts("tmpfs")) yield tmpfsMount(service, text);
  for (const fields of service.fields.list("volumes")) {
    const target = posix.resolve("/", fields.text("target") ?? "");
    if (target === "/") fields.refuse("target", "expected a path below /");
    if (drivePrefix.test(fields.text("target") ?? ""))
      fields.refuse("", "Compose takes a name of one letter for a Windows drive. Give the volume a longer name");
    const isReadOnly = fields.flag("read_only") === true;
    const source = sourceOf(project, service, fields, target);
    if (source !== undefined) yield { ...source, service, origin: fields.path, target, isReadOnly };
  }
}

function* deviceMounts(service: Service): Generator<Mount> {
  for (const fields of service.fields.list("devices")) {
    const volume = fields.text("source") ?? "";
    const target = posix.resolve("/", fields.text("target") ?? volume);
    if (/^[rwm]{1,3}$/.test(fields.text("target") ?? ""))
      fields.refuse("", `Compose takes the permissions for a path. Write ${volume}:${volume}:${fields.text("target")}`);
    if (!volume.startsWith("/")) fields.refuse("", `the CDI name ${volume} is not supported: use gpus, or a path`);
    yield { kind: "system", volume, service, origin: fields.path, target, isReadOnly: false, isDevice: true };
  }
}

function* inheritedMounts(project: Project, service: Service, earlier: readonly Mount[]): Generator<Mount> {
  for (const text of service.fields.texts("volumes_from")) {
    const [name = "", mode] = text.split(":");
    if (!project.services.has(name)) service.fields.refuse("volumes_from", `"${text}" is no service of this project`);
    else service.fields.warn("volumes_from", `shares the volumes that the file gives ${name}, not those of its image`);
    for (const mount of earlier)
      if (mount.service.name === name && mount.kind !== "tmpfs" && !mount.isDevice)
        yield { ...mount, service, isFilled: false, isReadOnly: mount.isReadOnly || mode === "ro" };
  }
}

export function readMounts(project: Project): readonly Mount[] {
  const mounts: Mount[] = [];
  for (const service of project.services.values()) {
    const all = [
      ...inheritedMounts(project, service, mounts),
      ...ownMounts(project, service),
      ...deviceMounts(service),
    ];
    mounts.push(...new Map(all.map((mount) => [mount.target, mount])).values());
  }
  return mounts;
}

/** Whether its files outlast the pod, and so have a place. */
export const isLasting = ({ kind }: Mount): boolean => ["named", "anonymous", "relative", "absolute"].includes(kind);

/** Whether programs only read at its path, though few files say `:ro`. Pi-hole writes to dnsmasq.d. */
export const isConfigurationTarget = ({ target }: Mount): boolean =>
  /^\/(docker-entrypoint[^/]*|etc\/((?!dnsmasq).+\.d|nginx|caddy|prometheus|grafana))(\/|$)/.test(target);
