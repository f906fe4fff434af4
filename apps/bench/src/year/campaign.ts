/** A home's year: one cluster and its apps go through a seed's events, and visitors hold each claim against what they get. */
import { appendFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { AppsReport } from "@revoada/fabric";
import { until } from "@revoada/harness";
import { messageOf } from "@revoada/utils";
import { certificateScript } from "../home/certificates.ts";
import { inGuest, whyNoGuestHome } from "../home/guest-home.ts";
import { patiently } from "../home/patience.ts";
import { judgeDiary } from "./claims.ts";
import { type AppName, appNames, type PlanOptions, planYear, type YearEvent } from "./plan.ts";
import { type Outcome, play } from "./play.ts";
import { composeFileOf, type Edition, goodImage, hasHost } from "./projects.ts";
import { Regular } from "./regular.ts";
import { healthOf, incidentsOf, noticesOf, untilAnswers, untilHealthy, type Year } from "./stage.ts";
import { seconds, summarize } from "./summary.ts";
import { WatchedApp } from "./watched-app.ts";
import { YearHome } from "./year-home.ts";

const firstEdition: Edition = { release: 1, edit: 0 };
const reportIntervalMs = 4000;
/** Meanwhile, what failovers and restores have left stays on the disks. */
const eventsBetweenChores = 10;

/** The settings of {@link runYear}. */
export interface YearOptions extends PlanOptions {
  /** Gets the logs. */
  readonly directory: string;
  readonly signal: AbortSignal;
  readonly say: (line: string) => void;
}

type Log = (line: string) => void;

async function install(home: YearHome, name: AppName, hasSize: boolean): Promise<void> {
  home.publish(goodImage(name, firstEdition.release));
  const certificate = hasHost(name) ? certificateScript({ name, kind: "compose", data: "standby" }, 90) : "";
  await home.type(`cd; kubectl create namespace ${name}; ${certificate}
    mkdir ${name}; cd ${name}; echo "PASSWORD=$(openssl rand -hex 16)" >.env
    ${inGuest("compose.yaml", composeFileOf(name, firstEdition, { hasSize }))}
    revoada compose up`);
  await home.pointTo(name);
}

/** Notes each change in what `revoada apps` says, until `signal` aborts. */
async function watchStates(year: Year, log: Log, signal: AbortSignal): Promise<void> {
  const { home } = year;
  for (; !signal.aborted; await sleep(reportIntervalMs)) {
    if (year.upgradedMs === undefined) continue;
    const { apps } = await home
      .ask((node) => node.control.call("apps.report", {}) as Promise<unknown> as Promise<AppsReport>, home.reachable)
      .catch((error: unknown): AppsReport => ({ apps: [], unknown: messageOf(error) }));
    for (const { name, verdicts } of year.apps) {
      const { state = "not listed", fault, planned } = apps.find((app) => app.name === name) ?? {};
      if (verdicts.at(-1)?.state === state) continue;
      verdicts.push({ atMs: Date.now(), state, fault });
      log(`${name}: the cluster says ${state} ${JSON.stringify({ fault, planned })}`);
    }
  }
}

/** Frees the room that `revoada status` and `health` say can be freed. Resolves with the number of commands. */
async function doChores(year: Year): Promise<number> {
  const { home } = year;
  const outputs = await Promise.all(home.members.map((guest) => guest.run("revoada status")));
  const commands = new Set(outputs.join("\n").match(/revoada volume discard (--pool )?[\w/-]+/g));
  for (const command of commands) await home.onMaster(`${command} --yes`);
  return commands.size;
}

async function playAll(year: Year, plan: readonly YearEvent[], outcomes: Outcome[], log: Log): Promise<void> {
  let lastChores = 0;
  for (const [place, event] of plan.entries()) {
    const heading = `${place + 1}. ${event.kind} of ${event.app}${event.isAtOnce ? ", at once" : ""}`;
    const isFollowedAtOnce = plan[place + 1]?.isAtOnce === true;
    log(heading);
    year.say(`${new Date().toISOString()} ${heading}`);
    const outcome = await play(year, event, isFollowedAtOnce);
    const { fromMs, toMs, outageMs, lostMs, actions, findings } = outcome;
    outcomes.push({ ...outcome, findings: findings.map((finding) => `${heading}: ${finding}`) });
    const costs = [`took ${seconds(toMs - fromMs)}`, `outage ${seconds(outageMs)}`, `lost ${seconds(lostMs)}`];
    year.say(`  ${[...costs, ...actions].join("; ")}`);
    if (isFollowedAtOnce || (place < lastChores + eventsBetweenChores && place < plan.length - 1)) continue;
    lastChores = place;
    year.say(`  commands to free room: ${await doChores(year)}`);
  }
}

/** After the last chores nothing may be left to warn of. Silence proves nothing if no message could have arrived. */
async function closeYear(year: Year): Promise<void> {
  const { home } = year;
  await until(
    "the last warnings to end",
    async () => {
      for (const guest of home.members) {
        const { problems = [] } = await healthOf(year, guest);
        if (problems.length > 0) throw new Error(problems.map(({ message }) => message).join("; "));
      }
      return true;
    },
    patiently(year),
  );
  await home.onMaster("revoada backup verify; revoada apps --check; revoada notify test");
  await until("the test message", () => noticesOf(year).some(({ event }) => event === "test"), patiently(year));
}

async function judgeYear(year: Year, outcomes: readonly Outcome[], directory: string): Promise<readonly string[]> {
  const incidents = await incidentsOf(year);
  const notices = noticesOf(year);
  const texts = notices.map(({ arrivedMs, lines }) => `${new Date(arrivedMs).toISOString()} ${lines.join("\n    ")}\n`);
  writeFileSync(join(directory, "messages.log"), texts.join(""));
  writeFileSync(join(directory, "incidents.log"), JSON.stringify(incidents, undefined, 2));
  writeFileSync(join(directory, "events.log"), outcomes.map((outcome) => `${JSON.stringify(outcome)}\n`).join(""));
  return judgeDiary({
    sinceMs: year.upgradedMs ?? Infinity,
    upgradeMs: outcomes.find(({ kind }) => kind === "upgrade")?.fromMs,
    endMs: Date.now(),
    apps: new Map(year.apps.map((app) => [app.name, app.diary(incidents)])),
    notices,
    faults: outcomes.filter(({ isFault }) => isFault),
  });
}

/** Returns the findings. */
export async function runYear(options: YearOptions): Promise<readonly string[]> {
  const { directory, signal, say } = options;
  const obstacle = whyNoGuestHome("dnsmasq", "mkfs.ext4", "perl");
  if (obstacle !== undefined) throw new Error(obstacle);
  const log: Log = (line) => appendFileSync(join(directory, "visitors.log"), `${new Date().toISOString()} ${line}\n`);
  const plan = planYear(options);
  const hasUpgrade = plan.some(({ kind }) => kind === "upgrade");
  await using stack = new AsyncDisposableStack();
  const home = stack.use(new YearHome(directory));
  await home.found(hasUpgrade ? "earlier" : "present");
  for (const name of appNames) await install(home, name, hasUpgrade);
  const apps = appNames.map((name) => {
    const visitor = stack.use(new Regular(home.visitorFor(name), (line) => log(`${name}: ${line}`)));
    return new WatchedApp(name, visitor, firstEdition);
  });
  const year: Year = { home, apps, backups: [], upgradedMs: hasUpgrade ? undefined : Date.now(), signal, say };
  await untilHealthy(year);
  await untilAnswers(year, apps);
  await home.addWebhook();
  const ended = new AbortController();
  const watching = watchStates(year, log, ended.signal);
  stack.defer(() => {
    ended.abort();
    return watching;
  });
  const outcomes: Outcome[] = [];
  const failures: string[] = [];
  try {
    await playAll(year, plan, outcomes, log);
    await closeYear(year);
  } catch (error) {
    failures.push(`after ${outcomes.length} events: ${messageOf(error)}`);
  }
  say(summarize(outcomes));
  return [
    ...outcomes.flatMap(({ findings }) => findings),
    ...failures,
    ...(await judgeYear(year, outcomes, directory)),
  ];
}
