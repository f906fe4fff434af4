/** What one `up` leaves for the next, in a ConfigMap. */
import { isRecord, messageOf } from "@revoada/fabric/util";
import type { ConfigMap } from "@revoada/workload/objects";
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
  /** For each relative bind mount that is data: a service that could write to it. */
  readonly written: Map<string, string>;
}

const version = "1";

export function parseTexts(json = "{}"): Map<string, string> {
  const value: unknown = JSON.parse(json);
  if (!isRecord(value) || Object.values(value).some((item) => typeof item !== "string"))
    throw new SyntaxError("expected a mapping of texts");
  return new Map(Object.entries(value as Record<string, string>));
}

function write(texts: Map<string, string>): string {
  return JSON.stringify(Object.fromEntries(texts), [...texts.keys()].toSorted(), 1);
}

export function readRecord({ report }: Project, stored: ConfigMap | undefined): ProjectRecord {
  const path = `ConfigMap ${recordName}`;
  const data = stored?.data ?? {};
  if (stored !== undefined && data["version"] !== version)
    report.refuse(path, `has version ${data["version"] ?? "none"}, and this release reads ${version}`);
  const read = (key: string): Map<string, string> => {
    try {
      return parseTexts(data[key]);
    } catch (error) {
      report.refuse(path, `its key ${key} is damaged: ${messageOf(error)}`);
      return new Map();
    }
  };
  return {
    flags: read("flags"),
    places: read("places"),
    nodes: read("nodes"),
    network: read("network"),
    written: read("written"),
  };
}

export function recordObject(project: Project, { flags, places, nodes, network, written }: ProjectRecord): ConfigMap {
  const data = {
    version,
    flags: write(flags),
    places: write(places),
    nodes: write(nodes),
    network: write(network),
    written: write(written),
  };
  return { apiVersion: "v1", kind: "ConfigMap", metadata: metadataOf(project, recordName), data };
}

export function withNetworkEntry(record: ConfigMap, key: string, value: string): ConfigMap {
  const network = write(parseTexts(record.data?.["network"]).set(key, value));
  return { ...record, data: { ...record.data, network } };
}
