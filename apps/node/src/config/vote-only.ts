/** What the setting `voteOnly` means for the others. */
import { ConfigInvalidError } from "../errors.ts";
import type { NodeConfig } from "./node-config.ts";
import type { SettingName } from "./settings.ts";

/** The pod network and served faces can still be asked for: neither runs a program. */
const implied = { containers: "off", processes: "off", addressInterface: "none", podNetwork: "off" } as const;

/** The settings that such a node cannot follow, by the reason. */
const contradictions: readonly (readonly [string, readonly SettingName[]])[] = [
  [
    "runs no programs",
    ["containers", "processes", "processIds", "containerLogs", "cniConfigDir", "resolvConf", "memoryReserve"],
  ],
  ["holds no volumes", ["kubeletDir", "standbyDir", "standbyRate"]],
  ["holds no floating addresses", ["addressInterface", "addressHook"]],
  ["serves no visitors", ["publicAddress"]],
  ["holds no images", ["registry", "registryMirrors"]],
];

function asksForWork(value: unknown): boolean {
  return Array.isArray(value) ? value.length > 0 : value !== undefined && value !== "off" && value !== "none";
}

/** Adds the settings that `voteOnly` implies, if it is on. Throws `CONFIG_INVALID` for one that contradicts it. */
export function applyVoteOnly(config: NodeConfig, sourceOf: (name: SettingName) => string): NodeConfig {
  if (config.voteOnly !== true) return config;
  for (const [reason, names] of contradictions) {
    const name = names.find((one) => asksForWork(config[one]));
    if (name !== undefined)
      throw new ConfigInvalidError(
        sourceOf(name),
        `a vote-only node ${reason}: remove either ${name} or ${sourceOf("voteOnly")}`,
      );
  }
  return { ...implied, ...config };
}
