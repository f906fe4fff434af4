import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { constants } from "node:os";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { FabricError } from "@revoada/fabric";
import { ignore } from "@revoada/utils";
import { dataDirectoryFlag } from "../../config/settings.ts";
import type { CommandSpec, Invocation } from "../command.ts";
import { withNode } from "./common.ts";

async function findBus(invocation: Invocation): Promise<string> {
  const { faces } = await withNode(invocation, (node) => node.status());
  const face = faces.find(({ name }) => name === "systemd");
  const [endpoint] = face?.endpoints ?? [];
  if (endpoint !== undefined) return endpoint.replace(/^unix:(\/\/)?/, "");
  const advice = face === undefined ? "start it with --face systemd" : "see revoada status";
  throw new FabricError("SYSTEMD_UNAVAILABLE", `this node does not serve the systemd API: ${advice}`);
}

/**
 * On a machine that was not booted with systemd, `systemctl enable` and its relatives would change the local disk
 * instead of asking the bus. A mount namespace gives the client alone the directory by which it tells.
 */
function asIfBooted(command: readonly string[]): readonly string[] {
  const isRoot = process.getuid?.() === 0;
  const unshare = ["unshare", ...(isRoot ? [] : ["--map-current-user", "--keep-caps"]), "--mount"];
  return [
    ...unshare,
    "sh",
    "-c",
    'mount -t tmpfs tmpfs /run/systemd && mkdir /run/systemd/system && exec "$@"',
    "sh",
    ...command,
  ];
}

const fileVerbs =
  /^((re)?enable|disable|(un)?mask|preset(-all)?|link|revert|edit|cat|is-enabled|is-system-running|list-unit-files|add-(wants|requires)|[gs]et-default)$/;

const startVerbs = /^(start|(try-)?(reload-or-)?restart|enable)$/;

/** systemctl has no way to show a warning of its manager, so the units that a command has started are asked for theirs. */
async function printWarnings({ arguments: words, io }: Invocation, env: NodeJS.ProcessEnv): Promise<void> {
  const verb = words.findIndex((word) => startVerbs.test(word));
  const units = words.slice(verb + 1).filter((word) => !word.startsWith("-"));
  if (verb < 0 || units.length === 0) return;
  const show = ["--user", "show", "--property=Id,RevoadaWarning", "--", ...units];
  const { stdout } = await promisify(execFile)("systemctl", show, { env, timeout: 10_000 }).catch(
    ignore("the warnings are optional", {
      stdout: "",
    }),
  );
  for (const unit of stdout.split("\n\n")) {
    const warning = /^RevoadaWarning=(.+)$/m.exec(unit)?.[1];
    if (warning !== undefined) io.stderr.write(`warning: ${/^Id=(.*)$/m.exec(unit)?.[1]}: ${warning}\n`);
  }
}

async function runSystemctl(invocation: Invocation): Promise<number> {
  const bus = await findBus(invocation);
  const { environment, workingDirectory: cwd } = invocation.io;
  const env = {
    ...environment,
    // systemctl 257 no longer falls back to the bus when systemd's private socket is missing.
    SYSTEMCTL_FORCE_BUS: "1",
    XDG_RUNTIME_DIR: dirname(bus),
    XDG_CONFIG_HOME: join(dirname(bus), "config"),
    DBUS_SESSION_BUS_ADDRESS: `unix:path=${encodeURIComponent(bus).replaceAll("%2F", "/")}`,
  };
  const command = ["systemctl", "--user", ...invocation.arguments];
  const needsNamespace = !existsSync("/run/systemd/system") && command.some((word) => fileVerbs.test(word));
  const [program = "", ...args] = needsNamespace ? asIfBooted(command) : command;
  try {
    const [code, signal] = (await once(spawn(program, args, { env, cwd, stdio: "inherit" }), "exit")) as [
      number | null,
      NodeJS.Signals,
    ];
    await printWarnings(invocation, env);
    return code ?? 128 + constants.signals[signal];
  } catch (cause) {
    throw new FabricError("SYSTEMD_UNAVAILABLE", `cannot run ${program}: install systemd and util-linux`, { cause });
  }
}

/** `revoada systemctl`. */
export const systemctlCommand: CommandSpec = {
  path: ["systemctl"],
  summary: "run systemctl against the cluster",
  details: ["Needs a node started with --face systemd, and this machine's systemctl, which gets all other arguments."],
  arguments: [{ name: "ARGUMENT", required: false, repeatable: true }],
  flags: [dataDirectoryFlag],
  passesUnknownFlags: true,
  examples: [
    { command: "revoada systemctl start web", meaning: "after revoada apply -f web.service" },
    { command: "revoada systemctl list-timers --all", meaning: "the timers of the whole cluster" },
  ],
  run: runSystemctl,
};
