import { createHash } from "node:crypto";
import type { ResourceRef } from "@revoada/fabric";
import type { KubernetesObject } from "@revoada/workload/objects";
import type { FileEntry } from "./unit-file/file-set.ts";

export const group = "systemd.revoada.dev";
export const apiVersion = "systemd.revoada.dev/v1";
export const maxFileBytes = 65_536;

/** A unit file, drop-in or link. Its path begins with `lib/` when it was applied, and with `etc/` or `run/` when `systemctl` made it. */
export interface UnitFile extends KubernetesObject {
  readonly spec: { readonly path: string } & FileEntry;
}

export function digest(text: string): string {
  return createHash("sha256").update(text).digest("hex");
}

/** A DNS label that resembles the text. Different texts may get the same label. */
export function labelOf(text: string): string {
  return (
    text
      .toLowerCase()
      .replace(/[^a-z\d]+/g, "-")
      .slice(0, 48)
      .replace(/^-|-$/g, "") || "unit"
  );
}

/** Names that the catalog does not accept, such as those with `\` or `/`, are replaced by a label and a hash. */
export function objectRef(kind: string, name: string): ResourceRef {
  const isValid = /^[A-Za-z\d][\w.:@-]{0,251}[A-Za-z\d]$/.test(name) && !name.includes("..");
  return { group, kind, name: isValid ? name : `${labelOf(name)}-${digest(name).slice(0, 12)}` };
}

export function fileRef(path: string): ResourceRef {
  return objectRef("UnitFile", path.replace(/^lib\//, ""));
}

export function fileObject(path: string, entry: FileEntry): UnitFile {
  return { apiVersion, kind: "UnitFile", metadata: { name: fileRef(path).name }, spec: { path, ...entry } };
}

/** On a static pod: the JSON of its {@link BootPlan}. */
export const bootAnnotation = "systemd.revoada.dev/units";

export interface BootPlan {
  readonly files: Readonly<Record<string, FileEntry>>;
  /** The units that start with the machine. */
  readonly start: readonly string[];
}

/** A DNS label for a unit. Different units get different labels. */
export function unitLabel(unit: string): string {
  return labelOf(unit) === unit.replace(".", "-") ? labelOf(unit) : `${labelOf(unit)}-${digest(unit).slice(0, 6)}`;
}
