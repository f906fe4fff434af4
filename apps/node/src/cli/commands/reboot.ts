import { FabricError } from "@revoada/fabric";
import type { RebootPlan, RebootReport, RebootWindow } from "@revoada/reboot";
import { cancelReboots, type RebootOrder, rebootStatus, setRebootWindow, startReboots } from "@revoada/reboot/internal";
import type { Command } from "@revoada/service-kit";
import { formatSpan } from "@revoada/utils";
import { CliUsageError, CliValueError } from "../../errors.ts";
import type { CommandSpec, FlagSpec, Invocation } from "../command.ts";
import { exitCodes } from "../exit-codes.ts";
import { followRun, logLine } from "../follow-reboots.ts";
import { ask, canAsk } from "../losses.ts";
import { type Cell, oneLine, type Paint, renderFacts } from "../output.ts";
import { clientFlags, durationFlag, outputOf, show, withNode } from "./common.ts";

/** Longer than a prediction may take. */
const callTimeoutMs = 180_000;

const runFlags: readonly FlagSpec[] = [
  { name: "allow-downtime", summary: "accept that apps which cannot move are down until their machine is back" },
  { name: "timeout", value: "DURATION", summary: "for each step, such as a machine's return (default: 15m)" },
];

function call<Input, Result>(invocation: Invocation, command: Command<Input, Result>, input: Input): Promise<Result> {
  const options = { signal: invocation.io.signal, timeoutMs: callTimeoutMs };
  return withNode(invocation, ({ control }) => command.call(control, input, options));
}

function renderPlan({ machines }: RebootPlan, paint: Paint): string {
  const lines = machines.flatMap(({ name, down, obstacles }, index) => [
    `${index + 1}. ${name}${down.length + obstacles.length === 0 ? ": nothing stays down" : ""}`,
    ...obstacles.map((text) => `   ${paint("red", "refused")}: ${oneLine(text)}`),
    ...down.map((text) => `   ${paint("yellow", "down until it is back")}: ${oneLine(text)}`),
  ]);
  return `${lines.join("\n")}\n`;
}

function windowText(window: RebootWindow | undefined): string {
  if (window === undefined) return "off";
  const { days, hours, timeZone, allowsDowntime, timeoutMs } = window;
  const downtime = allowsDowntime ? "also with downtime" : "only without downtime";
  return `${days.join(",")} ${hours} ${timeZone}, ${downtime}, timeout ${formatSpan(timeoutMs)}`;
}

function renderReport({ run, window, required, deferred }: RebootReport, paint: Paint): string {
  const facts: (readonly [string, Cell])[] = [
    ["needed by", required.join(", ") || "no machine"],
    ...deferred.map(({ name, reason }) => ["deferred", `${name}: ${reason}`] as const),
    ["window", windowText(window)],
  ];
  if (run === undefined) return renderFacts([...facts, ["run", "none yet"]], paint);
  const { state, source, startedMs, rebooted, remaining, doing, log } = run;
  const text = `${state}, begun by ${source === "window" ? "the window" : "a command"} at ${new Date(startedMs).toISOString().slice(0, 19)}Z`;
  facts.push(["run", state === "stopped" ? { text, style: "red" } : text]);
  facts.push(["rebooted", rebooted.join(", ") || "none"]);
  if (remaining.length > 0) facts.push([state === "running" ? "to come" : "not rebooted", remaining.join(", ")]);
  if (doing !== undefined) facts.push(["now", doing]);
  if (state === "stopped")
    facts.push(["to do", "remove the cause. If that does not end the stop, run: revoada reboot cancel"]);
  return `${renderFacts(facts, paint)}\n${log.map(logLine).join("")}`;
}

/** Asks a person at a terminal if something would be down. A script needs the flag. */
async function consent(invocation: Invocation, order: RebootOrder): Promise<boolean> {
  const { io } = invocation;
  if (invocation.has("allow-downtime")) return true;
  if (!canAsk(io)) return false;
  const plan = await call(invocation, startReboots, { ...order, dryRun: true });
  if (
    plan.machines.some(({ obstacles }) => obstacles.length > 0) ||
    plan.machines.every(({ down }) => down.length === 0)
  )
    return false;
  io.stderr.write(renderPlan(plan, (_style, text) => text));
  await ask(io, "Reboot anyway?");
  return true;
}

async function start(invocation: Invocation): Promise<number | void> {
  const { arguments: nodes, io } = invocation;
  const all = invocation.has("all");
  if (all && nodes.length > 0)
    throw new CliUsageError("CLI_UNEXPECTED_ARGUMENT", "give either names of nodes or --all");
  if (!all && nodes.length === 0)
    throw new CliUsageError("CLI_MISSING_ARGUMENT", "name the nodes to reboot, or give --all");
  const order = { nodes, all, timeoutMs: durationFlag(invocation, "timeout") };
  if (invocation.has("dry-run")) {
    const plan = await call(invocation, startReboots, { ...order, dryRun: true });
    show(invocation, plan, (paint) => renderPlan(plan, paint));
    return plan.machines.some(({ obstacles }) => obstacles.length > 0) ? exitCodes.failed : exitCodes.ok;
  }
  const { run: first } = await call(invocation, startReboots, {
    ...order,
    allowsDowntime: await consent(invocation, order),
  });
  if (first === undefined) return;
  if (outputOf(invocation) === undefined)
    io.stdout.write("The run goes on without this command. To end it, run: revoada reboot cancel\n");
  const run = await followRun(invocation, first);
  show(invocation, run, () => `rebooted: ${run.rebooted.join(", ") || "none"}\n`);
  if (run.state === "done") return;
  const left = run.remaining.length === 0 ? "" : `. Not rebooted: ${run.remaining.join(", ")}`;
  const what = run.state === "cancelled" ? "the reboots were cancelled" : "the reboots have stopped";
  throw new FabricError("REBOOT_STOPPED", `${what}: ${run.reason}${left}`);
}

async function setWindow(invocation: Invocation): Promise<RebootReport> {
  const [hours] = invocation.arguments;
  if (hours === undefined || hours === "off") {
    const stray = ["days", "time-zone", ...runFlags.map(({ name }) => name)].find((flag) => invocation.has(flag));
    if (stray !== undefined) throw new CliValueError(`--${stray} needs the hours of a window, such as 03:00-05:00`);
    return hours === undefined ? call(invocation, rebootStatus, {}) : call(invocation, setRebootWindow, {});
  }
  const window = {
    hours,
    days: invocation.values("days").flatMap((days) => days.toLowerCase().split(",")),
    timeZone: invocation.value("time-zone") ?? new Intl.DateTimeFormat().resolvedOptions().timeZone,
    allowsDowntime: invocation.has("allow-downtime"),
    timeoutMs: durationFlag(invocation, "timeout"),
  };
  return call(invocation, setRebootWindow, { window });
}

/** `revoada reboot`, and its `status`, `cancel` and `window`. */
export const rebootCommands: readonly CommandSpec[] = [
  {
    path: ["reboot"],
    summary: "reboot machines in turn, while their apps run elsewhere",
    details: [
      "Waits for votes, copies and apps before each next machine, and exits with 1 if one does not return.",
      "The cluster carries the order out, so it outlasts this command and the reboot of this machine.",
    ],
    arguments: [{ name: "NODE", required: false, repeatable: true, completes: "node" }],
    flags: [
      { name: "all", summary: "reboot every machine" },
      { name: "dry-run", summary: "show the order and what would be down, and change nothing" },
      ...runFlags,
      ...clientFlags,
    ],
    examples: [
      { command: "revoada reboot --all", meaning: "after a kernel update" },
      { command: "revoada reboot attic --dry-run", meaning: "what that would take down" },
    ],
    run: start,
  },
  {
    path: ["reboot", "status"],
    summary: "show which machines need a reboot, the window, and the present or last run",
    details: ["Exits with 1 while a run has stopped."],
    flags: [
      { name: "follow", short: "f", summary: "print the steps of the present run until it ends" },
      ...clientFlags,
    ],
    examples: [{ command: "revoada reboot status --follow", meaning: "after the terminal was closed" }],
    async run(invocation) {
      const report = await call(invocation, rebootStatus, {});
      show(invocation, report, (paint) => renderReport(report, paint));
      const { run } = report;
      const last = run && invocation.has("follow") ? await followRun(invocation, run, run.log.at(-1)?.number) : run;
      return last?.state === "stopped" ? exitCodes.failed : exitCodes.ok;
    },
  },
  {
    path: ["reboot", "cancel"],
    summary: "end the present run of reboots, or dismiss one that has stopped",
    details: ["The present machine takes work again. One that has begun to shut down still reboots."],
    flags: clientFlags,
    examples: [{ command: "revoada reboot cancel", meaning: "no further machine reboots" }],
    async run(invocation) {
      const { run: first } = await call(invocation, cancelReboots, undefined);
      const run = first && (await followRun(invocation, first, first.log.at(-2)?.number));
      show(invocation, run, () => `not rebooted: ${run?.remaining.join(", ") || "none"}\n`);
      return run?.state === "stopped" ? exitCodes.failed : exitCodes.ok;
    },
  },
  {
    path: ["reboot", "window"],
    summary: "show or set the hours in which machines with /run/reboot-required reboot by themselves",
    details: ["HOURS is a span such as 03:00-05:00, or off, which is the default."],
    arguments: [{ name: "HOURS", required: false }],
    flags: [
      { name: "days", value: "DAYS", repeatable: true, summary: "on which it opens, such as sat,sun (default: all)" },
      { name: "time-zone", value: "ZONE", summary: "such as Europe/Lisbon (default: that of this machine)" },
      ...runFlags,
      ...clientFlags,
    ],
    examples: [
      { command: "revoada reboot window 03:00-05:00 --days sat,sun", meaning: "at weekends, before dawn" },
      { command: "revoada reboot window off", meaning: "only on a command" },
    ],
    async run(invocation) {
      const { window } = await setWindow(invocation);
      show(invocation, { window }, () => `window: ${windowText(window)}\n`);
    },
  },
];
