import { resolve } from "node:path";
import { looksLikePath } from "../../config/config.ts";
import { foundingSettings, settings } from "../../config/settings.ts";
import type { CommandSpec, FlagSpec, Invocation } from "../command.ts";
import { painter } from "../output.ts";
import { sourcesOf } from "./common.ts";
import { machineFlags, renderFindings, wantedChecks } from "./doctor.ts";

const flags: readonly FlagSpec[] = [
  {
    name: "pool",
    value: "RANGE",
    summary: "unused addresses of the local network, for the APIs and for LoadBalancer Services; repeatable",
    repeatable: true,
  },
  { name: "dry-run", summary: "check, and show the steps; change nothing" },
  ...machineFlags,
];

const repeating =
  "It can be repeated, and then does only what is left. It adds to existing settings and never changes one.";

async function run(invocation: Invocation, token: string | undefined): Promise<void> {
  const { stdout, environment, signal } = invocation.io;
  const { setUpMachine } = await import("../../setup/setup.ts");
  await setUpMachine({
    sources: sourcesOf(invocation),
    token,
    pool: invocation.values("pool").flatMap((ranges) => ranges.split(",")),
    // Whatever is wrong with the service, this command is about to start it. Paths may fail for other machines' sake.
    checks: wantedChecks(invocation).filter((name) => name !== "node" && name !== "paths"),
    isDryRun: invocation.has("dry-run"),
    onFindings: (findings) => stdout.write(`${renderFindings(findings, painter(stdout, environment))}\n`),
    say: (line) => stdout.write(`${line}\n`),
    signal,
  });
}

/** `revoada init`. */
export const initCommand: CommandSpec = {
  path: ["init"],
  printsSecrets: true,
  summary: "set this machine up as the first of a cluster",
  details: [
    "Checks the machine, founds a cluster, writes the settings, configures an unconfigured containerd, starts the systemd service,",
    "and prints the command for the other machines. Needs root.",
    repeating,
  ],
  flags: [...flags, ...foundingSettings.map((name) => settings[name].flag)],
  examples: [
    { command: "revoada init --pool 192.168.1.240-192.168.1.249", meaning: "the first of three or more machines" },
    { command: "revoada init --strategy solo --dry-run", meaning: "what a cluster of one would take" },
  ],
  run: (invocation) => run(invocation, undefined),
};

/** `revoada join`. */
export const joinCommand: CommandSpec = {
  path: ["join"],
  summary: "set this machine up as a further node of a cluster",
  details: [
    "Does what init does, but joins. Use the line that init printed: it has the settings on which all machines must agree.",
    "The token is not stored. Other users can see it while the command runs, unless you name a file that holds it.",
    repeating,
  ],
  arguments: [{ name: "TOKEN|FILE", required: true, completes: "file" }],
  flags,
  examples: [
    { command: "revoada join ./token --zone cellar", meaning: "with a token from revoada token create" },
    { command: "revoada join ./token --vote-only", meaning: "a small third machine beside two that run the programs" },
  ],
  run: async (invocation) => {
    const { readToken } = await import("../../daemon/node-options.ts");
    const [given = ""] = invocation.arguments;
    await run(
      invocation,
      await readToken(looksLikePath(given) ? resolve(invocation.io.workingDirectory, given) : given),
    );
  },
};
