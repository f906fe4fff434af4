import { isDeepStrictEqual } from "node:util";
import { shellWord } from "@revoada/utils";
import type { FaceSetting } from "../config/face-setting.ts";
import type { NodeConfig } from "../config/node-config.ts";
import { settings } from "../config/settings.ts";
import { machineDefaults } from "./settings-file.ts";

/** What must be equal on all nodes, or else a program or an API that moves finds nothing to run it. */
const sharedSettings = [
  "containers",
  "processes",
  "processIds",
  "podNetwork",
  "podRange",
  "addressHook",
  "kubeletDir",
  "faces",
  "services",
  "topologyPackages",
  "registryMirrors",
  "historyRevisions",
  "historySeconds",
  "historySize",
  "eventSeconds",
  "incidentKeep",
] as const;

/** An address of this machine is of no use to another one. */
function faceText({ package: name, ...face }: FaceSetting): string {
  const query = Object.entries(face).map(([key, value]) => {
    const text = String(value);
    const portable = key === "listen" ? text.replace(/^(?!127\.|localhost:)[\w.-]+(?=:\d+$)/, "0.0.0.0") : text;
    return `${key}=${portable.replaceAll(/[%&+]/g, encodeURIComponent)}`;
  });
  return query.length === 0 ? name : `${name}?${query.join("&")}`;
}

/** The command for the other machines. It leaves out what `join` does by default. */
export function joinLine(token: string, config: NodeConfig, pool: readonly string[]): string {
  const flags = sharedSettings.flatMap((name) => {
    const value = name === "processes" ? (config[name] ?? "off") : config[name];
    if (value === undefined || isDeepStrictEqual(value, machineDefaults[name])) return [];
    const texts = [value].flat().map((one) => (typeof one === "object" ? faceText(one) : String(one)));
    return texts.flatMap((text) => [`--${settings[name].flag.name}`, text]);
  });
  if (config.registryMirrors?.length === 0) flags.push("--registry-mirror", "none");
  // Other links have other names on other machines.
  if (config.addressInterface === "lo") flags.push("--address-interface", "lo");
  return ["revoada", "join", token, ...pool.flatMap((range) => ["--pool", range]), ...flags].map(shellWord).join(" ");
}
