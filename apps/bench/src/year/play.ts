/** Plays one event, and judges what the apps have after it. */
import { addAbortListener } from "node:events";
import { until } from "@revoada/harness";
import { messageOf } from "@revoada/utils";
import { patiently } from "../home/patience.ts";
import * as apps from "./app-events.ts";
import { outagesOf, type Span } from "./claims.ts";
import * as machines from "./machine-events.ts";
import type { EventKind, YearEvent } from "./plan.ts";
import { incidentsOf, type Stage, untilAnswers, untilHealthy, type Year } from "./stage.ts";
import type { Played } from "./summary.ts";
import type { WatchedApp } from "./watched-app.ts";

/** An incident is written a moment after its failover, and by a new leader later. */
const statementMs = 30_000;

interface Script {
  readonly run: (stage: Stage) => Promise<void>;
  /** A planned event may send no message. One of an app may not disturb the others. */
  readonly nature: "app" | "planned" | "fault";
}

const scripts: Readonly<Record<EventKind, Script>> = {
  edit: { run: apps.edit, nature: "app" },
  update: { run: apps.update, nature: "app" },
  "misspelt-image": { run: apps.misspell, nature: "app" },
  "bad-update": { run: apps.badUpdate, nature: "app" },
  rollback: { run: apps.rollBack, nature: "app" },
  undo: { run: apps.undo, nature: "app" },
  stop: { run: apps.stopAndStart, nature: "app" },
  backup: { run: apps.backUp, nature: "app" },
  restore: { run: apps.restore, nature: "app" },
  plug: { run: machines.pullPlug, nature: "fault" },
  blackout: { run: machines.blackOut, nature: "fault" },
  cut: { run: machines.cut, nature: "fault" },
  switch: { run: machines.switchOff, nature: "fault" },
  reboot: { run: machines.reboot, nature: "planned" },
  "reboot-all": { run: machines.rebootAll, nature: "planned" },
  "full-disk": { run: machines.fillDisk, nature: "fault" },
  runaway: { run: apps.runAway, nature: "fault" },
  "new-address": { run: machines.changeAddress, nature: "fault" },
  "new-router": { run: machines.replaceRouter, nature: "fault" },
  replacement: { run: machines.replaceMachine, nature: "fault" },
  upgrade: { run: machines.upgrade, nature: "planned" },
};

export interface Outcome extends Played, Span {
  /** True if it may cause a message. */
  readonly isFault: boolean;
  readonly findings: readonly string[];
}

/** Reads the app, and holds that against its edition and its records. Resolves with the time of the writes that were lost as stated. */
async function audit({ year, find }: Stage, app: WatchedApp): Promise<number> {
  const reading = await until(`a reading of ${app.name}`, () => app.visitor.read(), patiently(year));
  const endMs = Date.now() + statementMs;
  const incidents = await until(
    "the incidents",
    async () => {
      const present = await incidentsOf(year);
      return (app.checkRecords(reading, present).length === 0 || Date.now() > endMs) && present;
    },
    patiently(year),
  );
  for (const finding of [...app.checkVersion(reading), ...app.checkRecords(reading, incidents)])
    find(`${app.name} ${finding}`);
  return app.accept(reading, incidents);
}

function longestOutageMs({ visitor }: WatchedApp, sinceMs: number): number {
  return Math.max(0, ...outagesOf(visitor.visits).map(({ fromMs, toMs }) => toMs - Math.max(fromMs, sinceMs)));
}

/** A typed command cannot be interrupted, but ends with its machine. */
async function unlessAborted(work: Promise<void>, signal: AbortSignal): Promise<void> {
  signal.throwIfAborted();
  const aborted = Promise.withResolvers<void>();
  using _listener = addAbortListener(signal, () => aborted.reject(signal.reason));
  await Promise.race([work, aborted.promise]);
}

/** For `terminal.log`. */
async function showState({ home }: Year): Promise<void> {
  const commands = ["health", "apps", "volume ls", "address list", "incidents"].map((words) => `revoada ${words}`);
  await home.onMaster(commands.map((command) => `${command} || true`).join("\n"));
  await home.type("kubectl get pods -A -o wide --request-timeout 5s && kubectl events -A | tail -n 40 || true");
}

/** Goes on after a finding. Rejects only if the apps stay down, so that no further event would mean anything. */
export async function play(year: Year, event: YearEvent, isFollowedAtOnce: boolean): Promise<Outcome> {
  const { home, signal, say } = year;
  const { run, nature } = scripts[event.kind];
  const app = year.apps.find(({ name }) => name === event.app) as WatchedApp;
  const findings: string[] = [];
  const actions: string[] = [];
  const find = (finding: string): void => {
    findings.push(finding);
    say(`  WRONG: ${finding}`);
  };
  const noteFailure = async (error: unknown): Promise<void> => {
    signal.throwIfAborted();
    find(messageOf(error).split("\n")[0] ?? "");
    await showState(year);
  };
  const stage = { year, home, event, app, signal, find, act: (what: string) => void actions.push(what) };
  const fromMs = Date.now();
  await unlessAborted(run(stage), signal).catch((error: unknown) => noteFailure(error).then(() => home.repair()));
  if (!isFollowedAtOnce) await untilHealthy(year).catch(noteFailure);
  await untilAnswers(year, year.apps).catch(async (error: unknown) => {
    await noteFailure(error);
    throw error;
  });
  const lossesMs = await Promise.all(year.apps.map((one) => audit(stage, one)));
  for (const other of nature === "app" && !event.isAtOnce ? year.apps : [])
    if (other !== app && other.visitor.hasFailed(fromMs)) find(`${other.name} was interrupted too`);
  const timed = nature === "app" ? year.apps : year.apps.filter(({ name }) => name !== "recipes");
  return {
    kind: event.kind,
    fromMs,
    toMs: Date.now(),
    isFault: nature === "fault" || event.kind === "bad-update" || findings.length > 0,
    outageMs: Math.max(...timed.map((one) => longestOutageMs(one, fromMs))),
    lostMs: Math.max(...lossesMs),
    actions,
    findings,
  };
}
