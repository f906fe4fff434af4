import { withFastResolution } from "../tuning/module-resolution.ts";
import type { CommandSpec } from "./command.ts";

/** The daemon and the everyday commands load only their own modules. All commands together take twice as long to load, and stay in memory. */
export const singleCommands: ReadonlyMap<string, () => Promise<CommandSpec>> = new Map([
  ["up", loadUp],
  ["apply", async () => (await import("./commands/apply.ts")).applyCommand],
  ["get", async () => (await import("./commands/get.ts")).getCommand],
  ["list", async () => (await import("./commands/list.ts")).listCommand],
  ["watch", async () => (await import("./commands/list.ts")).watchCommand],
  ["delete", async () => (await import("./commands/delete.ts")).deleteCommand],
  ["describe", async () => (await import("./commands/describe.ts")).describeCommand],
  ["logs", async () => (await import("./commands/logs.ts")).logsCommand],
  ["exec", async () => (await import("./commands/exec.ts")).execCommand],
  ["status", async () => (await import("./commands/status.ts")).statusCommand],
  ["health", async () => (await import("./commands/status.ts")).healthCommand],
  ["wait", async () => (await import("./commands/wait.ts")).waitCommand],
]);

async function loadUp(): Promise<CommandSpec> {
  const [{ upCommand }] = await Promise.all([import("./commands/up.ts"), import("../daemon/daemon.ts")]);
  return upCommand;
}

/** Loads the commands that a command line with this first word can name. */
export function loadCommands(first: string | undefined): Promise<readonly CommandSpec[]> {
  const loadOne = singleCommands.get(first ?? "");
  return withFastResolution(import.meta.url, async () =>
    loadOne === undefined ? (await import("./commands.ts")).commands : [await loadOne()],
  );
}
