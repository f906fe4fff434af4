import { resolve } from "node:path";
import { loadConfig } from "../../config/config.ts";
import type { NodeConfig } from "../../config/node-config.ts";
import { serviceConfigFile } from "../../config/settings.ts";
import { ownCommand } from "../../service/unit.ts";
import type { CommandSpec, FlagSpec, Invocation } from "../command.ts";
import { sourcesOf } from "./common.ts";

const flags: readonly FlagSpec[] = [
  {
    name: "config",
    value: "FILE",
    summary: `the settings of the node (default: ${serviceConfigFile})`,
    completes: "file",
  },
  {
    name: "root",
    value: "DIR",
    summary: "operate on another root directory, such as a disk image",
    completes: "directory",
  },
];

/** Loads the configuration file only: the service will not see this shell's flags and variables. */
function settingsOf(invocation: Invocation, config: string): Promise<NodeConfig> {
  const root = invocation.value("root") ?? "/";
  const file = resolve(root, `.${config}`);
  return loadConfig({
    ...sourcesOf(invocation),
    flag: (name) => (name === "config" ? file : undefined),
    flags: () => [],
    environment: {},
  });
}

function hostOf(invocation: Invocation): { readonly root: string; readonly command: readonly string[] } {
  return { root: resolve(invocation.value("root") ?? "/"), command: ownCommand() };
}

function configOf(invocation: Invocation): string {
  return resolve(invocation.io.workingDirectory, invocation.value("config") ?? serviceConfigFile);
}

/** `revoada service install`. */
export const serviceInstallCommand: CommandSpec = {
  path: ["service", "install"],
  summary: "install the node as a systemd service",
  details: [
    "Writes, enables and starts revoada.service. It runs as a dynamic user, or as root if the settings enable a pod runtime.",
    "Run it again if the revoada executable moves.",
  ],
  flags,
  examples: [
    { command: "revoada service install --config /etc/revoada.yaml", meaning: "systemctl status revoada shows it" },
  ],
  run: async (invocation) => {
    const { installService } = await import("../../service/install.ts");
    const config = configOf(invocation);
    const done = installService(await settingsOf(invocation, config), config, hostOf(invocation));
    invocation.io.stdout.write(
      `${done.unit} is installed, ${done.isStarted ? "and runs" : "and starts with the host"}${done.isRoot ? " as root" : ""}\n`,
    );
  },
};

/** `revoada service remove`. */
export const serviceRemoveCommand: CommandSpec = {
  path: ["service", "remove"],
  summary: "stop the node and its pods, and remove the systemd service",
  details: ["The node stays a member of its cluster. To remove it permanently, run revoada leave first."],
  flags: [...flags, { name: "purge", summary: "also delete the data directory, with the volumes in it" }],
  examples: [{ command: "revoada service remove --purge", meaning: "keeps only the configuration file" }],
  run: async (invocation) => {
    const { removeService } = await import("../../service/install.ts");
    const config = await settingsOf(invocation, configOf(invocation));
    const purge = invocation.has("purge");
    const { unit } = await removeService(config, hostOf(invocation), { purge });
    invocation.io.stdout.write(`${unit} is removed; ${config.dataDir} is ${purge ? "deleted" : "left as it is"}\n`);
  },
};
