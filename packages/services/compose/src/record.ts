/** What one `up` leaves for the next, in a ConfigMap. */
import { isRecord, messageOf } from "@revoada/utils";
import type { ConfigMap } from "@revoada/workload/internal/objects";
import { recordName } from "./names.ts";
import { metadataOf, type Project } from "./project.ts";

export interface ProjectRecord {
  /** By the setting's path, such as `services.web.host`. */
  readonly flags: Map<string, string>;
  /** Where each volume is. Those that have left the file stay, because their data does. */
  readonly places: Map<string, string>;
  /** The node of each service that uses a machine's paths or devices. */
  readonly nodes: Map<string, string>;
  /** How the published ports behave unless a setting says otherwise. Empty for a project of an earlier release. */
  readonly network: Map<string, string>;
  /** For each relative bind mount that is data: a service that could write to it, or that got it from an export. */
  readonly written: Map<string, string>;
  /** The name by which Docker knows each named volume. */
  readonly names: Map<string, string>;
  /** For each such name that the file has chosen: `true` if the volume is external, which `down --volumes` keeps. */
  readonly external: Map<string, string>;
  /** The volume at each `SERVICE:TARGET`. */
  readonly mounts: Map<string, string>;
  /** The same for volumes that have left the file. */
  readonly formerMounts: Map<string, string>;
  /** Each service's repository and digest. Those that have left the file stay if they have data or settings. */
  readonly services: Map<string, string>;
  /** The `VOLUME`s of each service's image, a line each. Absent until a pull has shown them. */
  readonly imageVolumes: Map<string, string>;
  /** Places whose data was abandoned, each with the name or path that finds it again, if any. */
  readonly retired: Map<string, string>;
  /** What backups do with each place outside the claims, and with what is left out of those. */
  readonly backups: Map<string, string>;
  /** Set once a release that reads only version 1 would look for data in the wrong place. */
  needsVersion2: boolean;
}

const versions = ["1", "2", "3"];

export function parseTexts(json = "{}"): Map<string, string> {
  const value: unknown = JSON.parse(json);
  if (!isRecord(value) || Object.values(value).some((item) => typeof item !== "string"))
    throw new SyntaxError("expected a mapping of texts");
  return new Map(Object.entries(value as Record<string, string>));
}

function write(texts: Map<string, string>): string {
  return JSON.stringify(Object.fromEntries(texts), [...texts.keys()].toSorted(), 1);
}

/** What cannot be read is empty, and is told to `onFault`. */
export function parseRecord(stored: ConfigMap | undefined, onFault?: (fault: string) => void): ProjectRecord {
  const data = stored?.data ?? {};
  const { version = "none" } = data;
  if (stored !== undefined && !versions.includes(version))
    onFault?.(`has version ${version}, and this release reads ${versions.join(", ")}`);
  const read = (key: string): Map<string, string> => {
    try {
      return parseTexts(data[key]);
    } catch (error) {
      onFault?.(`its key ${key} is damaged: ${messageOf(error)}`);
      return new Map();
    }
  };
  return {
    flags: read("flags"),
    places: read("places"),
    nodes: read("nodes"),
    network: read("network"),
    written: read("written"),
    names: read("names"),
    external: read("external"),
    mounts: read("mounts"),
    formerMounts: read("formerMounts"),
    services: read("services"),
    imageVolumes: read("imageVolumes"),
    retired: read("retired"),
    backups: read("backups"),
    needsVersion2: version === "2" || version === "3",
  };
}

export function readRecord({ report }: Project, stored: ConfigMap | undefined): ProjectRecord {
  return parseRecord(stored, (fault) => report.refuse(`ConfigMap ${recordName}`, fault));
}

export function recordData({ needsVersion2, ...maps }: ProjectRecord): Readonly<Record<string, string>> {
  const texts = Object.entries(maps).map(([key, map]) => [key, write(map)]);
  // The `up` of a release that reads only version 2 would publish the project without its guards.
  const version = maps.network.has("guarded") ? "3" : needsVersion2 ? "2" : "1";
  return { version, ...Object.fromEntries(texts) };
}

export function recordObject(project: Project, record: ProjectRecord): ConfigMap {
  return { apiVersion: "v1", kind: "ConfigMap", metadata: metadataOf(project, recordName), data: recordData(record) };
}

export function withNetworkEntry(record: ConfigMap, key: string, value: string): ConfigMap {
  const network = write(parseTexts(record.data?.["network"]).set(key, value));
  return { ...record, data: { ...record.data, network } };
}
