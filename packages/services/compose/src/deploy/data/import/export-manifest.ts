/** `export.json`, which says what an export holds. This is a stored format. */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { isRecord, messageOf } from "@revoada/utils";
import { accessObject, type AccessRecord, emptyAccess, parseAccess } from "@revoada/workload/internal/objects";
import { refusal } from "../../api/errors.ts";

export const manifestName = "export.json";

/** An export with `access` has version 2, because a release that reads only version 1 would publish its app without the guards. */
export function versioned(content: Omit<ExportManifest, "version">): ExportManifest {
  return { version: content.access === undefined ? 1 : 2, ...content };
}

/** One volume of an export. */
export interface ExportedVolume {
  /** As flags name it: `db`, `./data`, or `web/var/cache` if it is anonymous or a `VOLUME` of the image. */
  readonly volume: string;
  /** Its directory, file or archive, relative to the export. */
  readonly path: string;
  /** If `path` is a tar archive: the name of its only top entry. */
  readonly entry?: string;
}

/** What an export holds. */
export interface ExportManifest {
  readonly version: number;
  readonly project: string;
  /** When no service ran any more. */
  readonly time: string;
  readonly volumes: readonly ExportedVolume[];
  /** The volumes that it lacks, each with the reason. */
  readonly leftOut: readonly { readonly volume: string; readonly why: string }[];
  /** Who may visit the app. It names the Secrets of logins, and has no hash. */
  readonly access?: AccessRecord;
}

function isInside(path: unknown): boolean {
  return typeof path === "string" && path.split("/").every((part) => !["", ".", ".."].includes(part));
}

function isVolume(value: unknown): boolean {
  if (!isRecord(value) || typeof value["volume"] !== "string") return false;
  return isInside(value["path"]) && (value["entry"] === "." || isInside(value["entry"] ?? "none"));
}

/** Rejects with `COMPOSE_REFUSED` unless the directory has a complete export. */
export async function readManifest(directory: string): Promise<ExportManifest> {
  try {
    const manifest: unknown = JSON.parse(await readFile(join(directory, manifestName), "utf8"));
    const { version, volumes, access = emptyAccess } = isRecord(manifest) ? manifest : {};
    if (version !== 1 && version !== 2) throw new Error("this release reads only the versions 1 and 2");
    const hasRecord = parseAccess(accessObject("", access as AccessRecord)) !== undefined;
    if (!hasRecord || !Array.isArray(volumes) || !volumes.every(isVolume))
      throw new Error(`${manifestName} is damaged`);
    return manifest as ExportManifest;
  } catch (error) {
    throw refusal(`${directory} is not a complete export that you can read: ${messageOf(error)}`);
  }
}
