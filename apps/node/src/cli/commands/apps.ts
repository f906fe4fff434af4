import { muteApp, unmuteApp } from "@revoada/apps/internal/methods";
import { type App, type AppsReport, FabricError } from "@revoada/fabric";
import { hint } from "@revoada/utils";
import type { NodeClient } from "../../client.ts";
import { askApps, isFaulty } from "../app-report.ts";
import { renderApp, renderApps } from "../app-table.ts";
import type { CommandSpec, FlagSpec, Invocation } from "../command.ts";
import { exitCodes } from "../exit-codes.ts";
import { clientFlags, durationFlag, onNode, show } from "./common.ts";

/** For a leader that has just begun, and for a prediction. Two requests that time out take longer. */
const waitMs = { stored: 10_000, asking: 45_000 };
const checkFlag: FlagSpec = { name: "check", summary: "ask now, instead of showing the last results" };
const appArgument = [{ name: "APP", required: true }];

function read(invocation: Invocation, node: NodeClient): Promise<AppsReport> {
  const question = invocation.has("check")
    ? ({ ask: "all", waitMs: waitMs.asking } as const)
    : { waitMs: waitMs.stored };
  return askApps(node, { ...question, details: true }, invocation.io.signal);
}

function exitCodeOf({ unknown }: AppsReport, apps: readonly App[]): number {
  const isWell = unknown === undefined && !apps.some((app) => isFaulty(app) || app.state === "unknown");
  return isWell ? exitCodes.ok : exitCodes.failed;
}

const listCommand: CommandSpec = {
  path: ["apps"],
  summary: "list the apps, and whether each answers",
  details: ["Exits with 1 if an app is down or failing, or if that is not known."],
  flags: [...clientFlags, checkFlag],
  examples: [
    {
      command: "revoada apps",
      meaning: "each app's URL, state, last backup, and whether it would survive its machine",
    },
    { command: "revoada apps --check -o json", meaning: "ask each app now, for a script" },
  ],
  run: onNode(async (invocation, node) => {
    const report = await read(invocation, node);
    show(invocation, report, (paint) => renderApps(report, Date.now(), paint));
    return exitCodeOf(report, report.apps);
  }),
};

const showCommand: CommandSpec = {
  path: ["apps", "show"],
  summary: "show an app's state, what was not checked, and its last 30 days",
  details: ["Exits with 1 if it is down or failing, or if that is not known."],
  arguments: appArgument,
  flags: [...clientFlags, checkFlag],
  examples: [{ command: "revoada apps show photos", meaning: "why it is down, and when it was before" }],
  run: onNode(async (invocation, node) => {
    const [name = ""] = invocation.arguments;
    const report = await read(invocation, node);
    const { apps, unknown } = report;
    const app =
      apps.find(({ id }) => id === name) ??
      apps.find((one) => one.name === name) ??
      // Incidents name a service as PROJECT/SERVICE.
      apps.find(({ id, isProject }) => isProject && name.startsWith(`${id}/`));
    if (app === undefined && unknown !== undefined)
      throw new FabricError("RAFT_LAGGING", `the apps are not known: ${unknown}`, { retryable: true });
    if (app === undefined)
      throw new FabricError(
        "APPS_NOT_FOUND",
        `there is no app ${JSON.stringify(name)}${hint(
          name,
          apps.map((one) => one.name),
        )}`,
      );
    show(invocation, app, (paint) => renderApp(app, unknown, Date.now(), paint));
    return exitCodeOf(report, [app]);
  }),
};

const muteCommand: CommandSpec = {
  path: ["apps", "mute"],
  summary: "send no messages about an app",
  details: ["It is still checked and listed."],
  arguments: appArgument,
  flags: [
    ...clientFlags,
    { name: "for", value: "DURATION", summary: "end the mute after this long, such as 2h or 7d" },
  ],
  examples: [{ command: "revoada apps mute photos --for 2h", meaning: "before a long migration" }],
  run: onNode(async (invocation, node) => {
    const order = { name: invocation.arguments[0] ?? "", forMs: durationFlag(invocation, "for") };
    const result = await muteApp.call(node.control, order, { signal: invocation.io.signal });
    const { name, mutedUntilMs } = result;
    const until =
      mutedUntilMs === undefined ? `you run: revoada apps unmute ${name}` : new Date(mutedUntilMs).toISOString();
    show(invocation, result, () => `${name} is muted until ${until}\n`);
  }),
};

const unmuteCommand: CommandSpec = {
  path: ["apps", "unmute"],
  summary: "send messages about an app again",
  arguments: appArgument,
  flags: clientFlags,
  examples: [{ command: "revoada apps unmute photos", meaning: "if it is still down, a message follows" }],
  run: onNode(async (invocation, node) => {
    const [name = ""] = invocation.arguments;
    const result = await unmuteApp.call(node.control, { name }, { signal: invocation.io.signal });
    show(invocation, result, () => `${result.name} is not muted\n`);
  }),
};

/** `revoada apps …`. */
export const appCommands: readonly CommandSpec[] = [listCommand, showCommand, muteCommand, unmuteCommand];
