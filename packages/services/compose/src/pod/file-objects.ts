/** A service's `configs` and `secrets`. */
import { posix } from "node:path";
import { encodeUtf8 } from "@revoada/utils";
import type { VolumeMount } from "@revoada/workload/internal/objects";
import type { Context } from "../context.ts";
import type { Fields } from "../fields.ts";
import { objectName } from "../names.ts";
import type { Project, Service } from "../project.ts";
import { filesOf, localAt, whyNotShipped } from "../storage/local-files.ts";
import type { LocalPath } from "../types.ts";
import { type PodParts, type ShippedFile, shippedRoot } from "./pod-parts.ts";

export interface FileObject {
  readonly section: "configs" | "secrets";
  readonly source: string;
  readonly use: Fields;
  readonly definition: Fields;
}

export function fileObjectsOf({ root }: Project, { fields }: Service): readonly FileObject[] {
  return (["configs", "secrets"] as const).flatMap((section) =>
    fields.list(section).map((use) => {
      const source = use.text("source") ?? "";
      return { section, source, use, definition: root.child(section).child(source, "*") };
    }),
  );
}

/** Shipped files belong to root. So that their real owner or group can still read and run them, everybody may. */
export function shippedFiles(local: LocalPath): readonly ShippedFile[] {
  return Array.from(filesOf(local), ([path, { mode, uid, gid, content }]) => {
    const ofOwner = uid === 0 ? 0 : (mode >> 6) & 0o5;
    const ofGroup = gid === 0 ? 0 : (mode >> 3) & 0o5;
    return { path, content, mode: (mode & 0o777) | ((ofOwner | ofGroup) * 0o11) };
  });
}

function modeOf(use: Fields): number | undefined {
  const mode = use.take("mode");
  // Older releases of Compose print a number.
  if (mode === undefined || typeof mode === "number") return mode;
  if (typeof mode === "string" && /^[0-7]+$/.test(mode)) return Number.parseInt(mode, 8);
  return use.refuse("mode", "expected an octal number");
}

/** Unless it `isNeeded`, a missing file or variable is no obstacle. */
function contentOf(context: Context, { use, definition }: FileObject, isNeeded: boolean): LocalPath {
  const path = definition.text("file");
  if (path !== undefined) {
    for (const key of ["uid", "gid", "mode"])
      if (use.has(key)) use.warn(key, "has no effect on a file, as under Docker");
    const local = localAt(context, path);
    if (isNeeded && local.type === "missing") definition.refuse("file", `${path} does not exist`);
    return local;
  }
  const variable = definition.text("environment");
  const text = definition.text("content") ?? (variable === undefined ? "" : context.options.variables?.[variable]);
  if (isNeeded && text === undefined) definition.refuse("environment", `the variable ${variable} is not set`);
  return { type: "file", mode: modeOf(use) ?? 0o444, uid: 0, gid: 0, content: encodeUtf8(text ?? "") };
}

function targetOf({ section, source, use }: FileObject): string {
  return posix.resolve(section === "secrets" ? "/run/secrets" : "/", use.text("target") ?? source);
}

interface Owner {
  readonly uid: number;
  readonly gid: number;
}

/** Undefined for root, and for a local file, which has its own. */
function ownerOf({ use, definition }: FileObject): Owner | undefined {
  if (definition.has("file")) return undefined;
  const owner = { uid: use.number("uid") ?? 0, gid: use.number("gid") ?? 0 };
  return owner.uid === 0 && owner.gid === 0 ? undefined : owner;
}

/** By mount path, the owners that the node is to give. */
export function fileObjectOwners(project: Project, service: Service): Readonly<Record<string, Owner | undefined>> {
  return Object.fromEntries(fileObjectsOf(project, service).map((object) => [targetOf(object), ownerOf(object)]));
}

function externalMount(object: FileObject, parts: PodParts, mountPath: string, cause: string): VolumeMount {
  const { section, source, use, definition } = object;
  const key = definition.text("name") ?? source;
  const reference = { name: objectName(key, 63), items: [{ key, path: shippedRoot, mode: modeOf(use) ?? 0o444 }] };
  const kind = section === "secrets" ? "Secret" : "ConfigMap";
  definition.warn(
    "",
    `${cause}, so it needs the ${kind} ${reference.name} with the key ${key} in the project's namespace`,
  );
  const sources = [section === "secrets" ? { secret: reference } : { configMap: reference }];
  return {
    name: parts.addFiles(sources, ownerOf(object)),
    mountPath,
    subPath: shippedRoot,
    readOnly: true,
  };
}

export function fileObjectMounts(context: Context, service: Service, parts: PodParts): readonly VolumeMount[] {
  return fileObjectsOf(context, service).map((object) => {
    const { definition } = object;
    const mountPath = targetOf(object);
    if (definition.flag("external") === true) return externalMount(object, parts, mountPath, "is external");
    const variable = definition.text("environment");
    const { cluster, variables = {}, untouched = [] } = context.options;
    // Objects are often printed where the secrets are not at hand.
    if (cluster === undefined && variable !== undefined && variables[variable] === undefined)
      return externalMount(object, parts, mountPath, `the variable ${variable} is not set`);
    // A service that is left alone keeps the files that it has.
    const isNeeded = !untouched.includes(service.name);
    const local = contentOf(context, object, isNeeded);
    const obstacle = whyNotShipped(local);
    if (isNeeded && obstacle !== undefined) definition.refuse("", `cannot be shipped: ${obstacle}`);
    return parts.ship(shippedFiles(local), mountPath, ownerOf(object));
  });
}
