/** Reboots the machines of a home under writing visitors: on an order, in a window, by hand, and with a machine that stays off. */
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { AppsReport } from "@revoada/fabric";
import { until } from "@revoada/harness";
import type { DebianGuest } from "@revoada/harness/machines";
import type { RebootReport } from "@revoada/reboot";
import { messageOf } from "@revoada/utils";
import type { Claim } from "../standby/cluster.ts";
import { Firmware } from "./firmware.ts";
import { GuestHome, whyNoGuestHome } from "./guest-home.ts";
import type { HomeApp } from "./home-app.ts";
import { followRun, order } from "./reboot-runs.ts";
import { SteadyVisitors } from "./steady-visitors.ts";
import { patiently } from "./patience.ts";

/** The first few have one of each kind. */
const allApps: readonly HomeApp[] = [
  { name: "photos", kind: "compose", data: "standby", hasDatabase: true },
  { name: "notes", kind: "kubernetes", data: "standby" },
  { name: "start", kind: "kubernetes", data: "none", replicas: 1 },
  { name: "passwords", kind: "compose", data: "standby", frontPage: "401" },
  { name: "blog", kind: "kubernetes", data: "none" },
  { name: "wiki", kind: "compose", data: "standby", hasDatabase: true, frontPage: "302" },
  { name: "recipes", kind: "compose", data: "standby" },
  { name: "sensors", kind: "kubernetes", data: "standby", frontPage: "404" },
  { name: "links", kind: "kubernetes", data: "standby" },
  { name: "calendar", kind: "compose", data: "standby" },
  { name: "music", kind: "kubernetes", data: "standby" },
  { name: "weather", kind: "kubernetes", data: "none", replicas: 1 },
];

/** Longer than the two minutes after which a standby that is away is replaced. */
const slowBootMs = 140_000;
/** No figure, but a failure: the outage of a pulled plug is about half of it. */
const longOutageMs = 30_000;

/** The settings of {@link runReboots}. */
export interface RebootsOptions {
  readonly directory: string;
  readonly appCount: number;
  /** The names of the parts. Default: all. */
  readonly only: readonly string[] | undefined;
  readonly hasVoteOnly: boolean;
  readonly signal: AbortSignal;
  readonly say: (line: string) => void;
}

interface Stage extends RebootsOptions {
  readonly home: GuestHome;
  readonly firmware: Firmware;
  readonly visitors: SteadyVisitors;
  readonly find: (finding: string) => void;
}

async function claimsOf({ home }: Pick<Stage, "home">): Promise<readonly Claim[]> {
  return (await home.call<{ readonly volumes: readonly Claim[] }>("volume.list")).volumes;
}

/** For each volume, the nodes that have its files, in whichever role. */
async function holdersOf(stage: Stage): Promise<string> {
  const line = ({ namespace, name, node, copies = [] }: Claim): string =>
    `${namespace}/${name} on ${[node ?? "", ...copies.map((copy) => copy.node)].toSorted().join("+")}`;
  return (await claimsOf(stage)).map(line).join(", ");
}

/** The number of apps on each machine that runs some. Traefik is on all. */
async function loadsOf({ home }: Stage): Promise<ReadonlyMap<DebianGuest, number>> {
  const { apps } = await home.call<AppsReport>("apps.report");
  const machines = apps.flatMap(({ namespace, nodes }) => (namespace === "traefik" ? [] : nodes));
  const groups = Map.groupBy(machines.toSorted(), (node) => home.machineOf(node));
  return new Map(Array.from(groups, ([guest, nodes]) => [guest, nodes.length]));
}

async function describeLoads(stage: Stage): Promise<string> {
  return Array.from(await loadsOf(stage), ([{ name }, count]) => `${count} on ${name}`).join(", ");
}

async function busiestOf(stage: Stage): Promise<DebianGuest> {
  const [[guest] = []] = [...(await loadsOf(stage))].toSorted(([, one], [, other]) => other - one);
  return guest ?? stage.home.machines.a;
}

function expectReboots({ firmware, find }: Stage, sinceMs: number, expected: readonly string[]): void {
  const downtimes = firmware.downtimes.filter(({ fromMs }) => fromMs >= sinceMs);
  const names = downtimes.map(({ name }) => name).toSorted();
  if (names.join() !== expected.join())
    find(`${names.join(", ") || "no machine"} rebooted, instead of ${expected.join(", ")}`);
  if (downtimes.some(({ fromMs }, place) => fromMs < (downtimes[place - 1]?.toMs ?? 0)))
    find("two machines were off at once");
}

/** A run that ends well leaves all copies where they were, no cordon, and the apps on several machines. */
async function expectGoodRun(stage: Stage, machines: readonly string[], begin: () => Promise<unknown>): Promise<void> {
  const { home, find } = stage;
  const sinceMs = Date.now();
  const holders = await holdersOf(stage);
  const { state, reason } = await followRun(stage, begin);
  if (state !== "done") find(`the run is ${state}: ${reason}`);
  expectReboots(stage, sinceMs, machines);
  const now = await holdersOf(stage);
  if (now !== holders) find(`a standby was replaced: before ${holders}; after ${now}`);
  if ((await home.type("kubectl get nodes")).includes("SchedulingDisabled")) find("a node is still cordoned");
  if ((await loadsOf(stage)).size < 2) find("all apps are on one machine");
}

function rebootAll(stage: Stage): Promise<void> {
  return expectGoodRun(stage, ["a", "b", "c"], () => order(stage, "revoada reboot --all"));
}

async function rebootInWindow(stage: Stage): Promise<void> {
  const { home, firmware } = stage;
  const guest = await busiestOf(stage);
  const [from, to] = [-1, 1].map((hours) => new Date(Date.now() + hours * 3_600_000).toISOString().slice(11, 16));
  const { bootMs } = firmware;
  firmware.bootMs = slowBootMs;
  await home.type(`revoada reboot window ${from}-${to} --time-zone UTC`, guest);
  await expectGoodRun(stage, [guest.name], () => home.type("touch /run/reboot-required", guest));
  await home.type("revoada reboot window off", guest);
  firmware.bootMs = bootMs;
}

async function rebootByHand(stage: Stage): Promise<void> {
  const { home, firmware } = stage;
  const guest = await busiestOf(stage);
  const sinceMs = Date.now();
  await home.type("systemd-run --quiet --on-active 1 --timer-property AccuracySec=1ms systemctl reboot", guest);
  await until(
    "the boot",
    () => firmware.downtimes.some(({ fromMs, toMs }) => fromMs > sinceMs && toMs < Infinity),
    patiently(stage),
  );
  await home.type("revoada wait; until revoada health >/dev/null; do sleep 2; done", guest);
}

async function stayOff(stage: Stage): Promise<void> {
  const { home, firmware, find, say } = stage;
  const sinceMs = Date.now();
  const { bootMs } = firmware;
  const messages = () => home.messages().filter(({ atMs }) => atMs > sinceMs);
  firmware.bootMs = Infinity;
  const { state, reason = "" } = await followRun(stage, () => order(stage, "revoada reboot --all --timeout 90s"));
  const off = firmware.downtimes.at(-1)?.name ?? "";
  if (state !== "stopped" || !reason.startsWith(`${off}-`)) find(`the run is ${state}: ${reason}`);
  await until(
    "a message that names the machine",
    () => messages().some(({ text }) => text.includes(reason)),
    patiently(stage),
  );
  firmware.bootMs = bootMs;
  const isResolved = async (): Promise<boolean> =>
    (await home.call<RebootReport>("reboot.status")).run?.state === "resolved";
  await until("the machine's return to resolve the stop", isResolved, patiently(stage));
  // Its return must not set the run going again.
  await sleep(30_000, undefined, { signal: stage.signal });
  expectReboots(stage, sinceMs, [off]);
  for (const { text } of messages()) say(`  message: ${text}`);
}

const parts: Readonly<Record<string, (stage: Stage) => Promise<void>>> = {
  all: rebootAll,
  window: rebootInWindow,
  "by-hand": rebootByHand,
  "stays-off": stayOff,
};

async function untilAllAnswer(stage: Pick<Stage, "signal" | "visitors">): Promise<void> {
  const nowMs = Date.now();
  await until("all apps to answer", () => stage.visitors.haveAnswers(nowMs), patiently(stage));
}

async function play(name: string, stage: Stage): Promise<void> {
  const { home, visitors, find, say } = stage;
  const startedMs = Date.now();
  say(`${name}: begins with ${await describeLoads(stage)}`);
  await parts[name]?.(stage);
  await untilAllAnswer(stage);
  say(`${name}: ends after ${Math.round((Date.now() - startedMs) / 1000)} s with ${await describeLoads(stage)}`);
  for (const { name: app, answered, failed, longestGapMs, lost } of await visitors.take()) {
    const outage = `${(longestGapMs / 1000).toFixed(1)} s`;
    say(`  ${app.padEnd(10)} longest outage ${outage.padStart(6)}, ${answered} answers, ${failed} failures`);
    if (lost > 0) find(`${app} has lost ${lost} acknowledged records`);
    if (longestGapMs > longOutageMs) find(`${app} was down for ${outage}`);
  }
  if (name === "stays-off") return;
  for (const { text } of home.messages().filter(({ atMs }) => atMs > startedMs)) find(`a message: ${text}`);
}

/** Returns the findings. */
export async function runReboots(options: RebootsOptions): Promise<readonly string[]> {
  const { directory, appCount, only = Object.keys(parts), signal, say } = options;
  const unknown = only.find((name) => !(name in parts));
  if (unknown !== undefined) throw new RangeError(`--only takes ${Object.keys(parts).join(", ")}, not ${unknown}`);
  const obstacle = whyNoGuestHome();
  if (obstacle !== undefined) throw new Error(obstacle);
  const findings: string[] = [];
  const apps = allApps.slice(0, appCount);
  await using home = new GuestHome(directory);
  await home.start(options);
  for (const app of apps) await home.install(app);
  const hasCopy = ({ copies = [] }: Claim): boolean => copies.some(({ ageMs }) => ageMs !== undefined);
  await until("the first copies", async () => (await claimsOf({ home })).every(hasCopy), patiently({ signal }));
  await using firmware = new Firmware(home.machines, home.members, (error) =>
    findings.push(`a boot failed: ${messageOf(error)}`),
  );
  await using visitors = new SteadyVisitors(apps, (app) => home.visitorOf(app), join(directory, "visitors.log"));
  await untilAllAnswer({ signal, visitors });
  await visitors.take();
  await home.addWebhook();
  say(`${apps.length} apps answer`);
  for (const name of Object.keys(parts).filter((part) => only.includes(part))) {
    const find = (finding: string): void => void findings.push(`${name}: ${finding}`);
    await play(name, { ...options, home, firmware, visitors, find });
  }
  // Silence proves nothing if no message could have arrived.
  const count = home.messages().length;
  await home.type("revoada notify test", home.machines.a);
  await until("the test message", () => home.messages().length > count, patiently({ signal }));
  return findings;
}
