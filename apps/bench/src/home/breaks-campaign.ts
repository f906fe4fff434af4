/** Breaks apps in twenty ways. `revoada apps` and the messages must agree with a visitor. */
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { atMost } from "@revoada/harness";
import { whyNoApps } from "../apps/cluster.ts";
import { bundle } from "../packaged.ts";
import { figure, tableBy, words } from "../table.ts";
import { type Break, breaks, bystanders } from "./breaks.ts";
import { Home } from "./home.ts";
import type { Message } from "./webhook.ts";
import {
  agreementMs,
  falseAlarms,
  judgeTrial,
  messageMs,
  naming,
  type Outcome,
  outageStartMs,
  quotingLogs,
} from "./judge.ts";
import { Observer } from "./observer.ts";

const staggerMs = 3000;
/** How long a break of the cluster stays after its message, for a second one to show itself. */
const echoMs = 20_000;
/** A message that is a little late is more telling than none. */
const holdMs = messageMs + 20_000;

/** The settings of {@link runBreaks}. */
export interface BreaksOptions {
  readonly directory: string;
  /** The names of the breaks to play. Default: all. */
  readonly only: readonly string[] | undefined;
  readonly signal: AbortSignal;
  readonly say: (line: string) => void;
}

interface Stage extends Pick<BreaksOptions, "signal" | "say"> {
  readonly home: Home;
  readonly observer: Observer;
}

interface Played {
  readonly one: Break;
  readonly struckMs: number;
  readonly repairedMs: number;
  readonly faults: readonly string[];
}

interface Row extends Outcome {
  readonly one: Break;
}

function chosenBreaks(only: readonly string[] | undefined): readonly Break[] {
  const names = breaks.map(({ name }) => name);
  const strange = only?.find((name) => !names.includes(name));
  if (strange !== undefined) throw new Error(`there is no break ${strange}, only: ${names.join(", ")}`);
  return breaks.filter(({ name }) => only?.includes(name) ?? true);
}

/** The judge finds out if the time was up. */
async function waitAtMost({ signal }: Stage, withinMs: number, isDone: () => boolean): Promise<void> {
  await atMost(isDone, { withinMs, intervalMs: 500, signal });
}

function appsOf({ observer }: Stage, { app }: Break): readonly string[] {
  return app === undefined ? observer.names : [app.name];
}

function messagesOf({ home }: Stage, { app }: Break, sinceMs: number): readonly Message[] {
  const messages = home.messages().filter(({ atMs }) => atMs >= sinceMs);
  return app === undefined ? messages : naming(app.name, messages);
}

/** The observer asks the daemon. This makes sure that the command says the same. */
async function commandFaults({ home, observer }: Stage, names: readonly string[]): Promise<readonly string[]> {
  const { code, report } = await home.runApps();
  const down = names.filter((name) => observer.stateOf(name) === "down" && !observer.answers(name));
  const omitted = down.filter((name) => !report.apps.some((app) => app.name === name && app.state === "down"));
  return [
    ...omitted.map((name) => `revoada apps does not list ${name} as down`),
    ...(down.length > 0 && code !== 1 ? [`revoada apps exits with ${code}`] : []),
  ];
}

/** That of one app lasts for the whole time. Those of the cluster take turns, so each ends soon after it was seen and told. */
async function hold(stage: Stage, one: Break, struckMs: number): Promise<void> {
  const { observer } = stage;
  const victims = (): readonly string[] =>
    appsOf(stage, one).filter((name) => outageStartMs(observer.timelineOf(name), struckMs, Date.now()) !== undefined);
  const isTold = (): boolean =>
    messagesOf(stage, one, struckMs).some(({ atMs }) => Date.now() > atMs + echoMs) &&
    victims().every((name) => observer.stateOf(name) === "down");
  await waitAtMost(stage, struckMs + holdMs - Date.now(), () => one.app === undefined && isTold());
}

async function play(stage: Stage, one: Break): Promise<Played> {
  const { home, observer, say } = stage;
  const names = appsOf(stage, one);
  using _watch = observer.watchClosely(names);
  const struckMs = Date.now();
  say(`${new Date().toISOString()} breaking: ${one.name}`);
  const repair = await one.strike(home);
  await hold(stage, one, struckMs);
  const faults = [...(await commandFaults(stage, names))];
  const wasTold = messagesOf(stage, one, struckMs).length > 0;
  const repairedMs = Date.now();
  say(`${new Date().toISOString()} repairing: ${one.name}`);
  await repair().catch((error: unknown) => faults.push(`the repair failed: ${String(error)}`));
  await waitAtMost(stage, 120_000, () => names.every((name) => observer.answers(name, repairedMs)));
  await waitAtMost(stage, agreementMs, () => names.every((name) => observer.stateOf(name) === "up"));
  // Otherwise the message of the recovery would count for the next break.
  const upMs = Date.now();
  const hasEnded = (): boolean => messagesOf(stage, one, upMs).some(({ atMs }) => Date.now() > atMs + 5000);
  if (wasTold) await waitAtMost(stage, 120_000, hasEnded);
  return { one, struckMs, repairedMs, faults };
}

/** Plays these breaks side by side, and judges them. */
async function playRound(stage: Stage, round: readonly Break[]): Promise<readonly Row[]> {
  const played = await Promise.all(
    round.map(async (one, place) => {
      await sleep(place * staggerMs, undefined, { signal: stage.signal });
      return play(stage, one);
    }),
  );
  const endedMs = Date.now();
  return played.map(({ one, struckMs, repairedMs, faults }) => {
    const timelines = new Map(appsOf(stage, one).map((name) => [name, stage.observer.timelineOf(name)]));
    const outcome = judgeTrial({
      struckMs,
      repairedMs,
      endedMs,
      timelines,
      messages: messagesOf(stage, one, struckMs),
    });
    return { ...outcome, one, faults: [...faults, ...outcome.faults] };
  });
}

function tableOf(rows: readonly Row[]): string {
  const seconds = (durationMs: number | undefined): string => figure(durationMs && durationMs / 1000);
  return tableBy(rows, [
    [words("break"), ({ one, victims }) => (one.app === undefined ? `${one.name} (${victims.length} apps)` : one.name)],
    [words("the visitor saw"), ({ seen }) => seen.join("; ")],
    ["s until down", ({ agreedAfterMs }) => seconds(agreedAfterMs)],
    [words("first broken link"), ({ one, said }) => one.invisible ?? said.slice(0, 2).join("; ")],
    ["s until the message", ({ messageAfterMs }) => seconds(messageAfterMs)],
    ["messages + after the repair", ({ messagesBefore, messagesAfter }) => `${messagesBefore} + ${messagesAfter}`],
  ]);
}

function findingsOf({ one, misses, faults }: Row): readonly string[] {
  return [...(one.invisible === undefined ? misses : []), ...faults].map((finding) => `${one.name}: ${finding}`);
}

/** Returns the findings. */
export async function runBreaks({ directory, only, signal, say }: BreaksOptions): Promise<readonly string[]> {
  const chosen = chosenBreaks(only);
  const obstacle = whyNoApps();
  if (obstacle !== undefined) throw new Error(obstacle);
  const apps = [...bystanders, ...chosen.flatMap(({ app }) => app ?? [])];
  await using home = new Home(directory, { main: await bundle(join(directory, "program")), signal });
  await home.start();
  await home.install(apps);
  await using observer = new Observer(home, apps);
  const isUp = (name: string): boolean => observer.answers(name) && observer.stateOf(name) === "up";
  await home.until("all apps to be up", () => observer.names.every(isUp));
  await home.addWebhook();

  const stage = { home, observer, signal, say };
  const rows = [
    ...(await playRound(
      stage,
      chosen.filter(({ app }) => app !== undefined),
    )),
  ];
  const early = home.messages();
  for (const one of chosen) if (one.app === undefined) rows.push(...(await playRound(stage, [one])));

  for (const { atMs, text } of home.messages()) say(`${new Date(atMs).toISOString()} message: ${text}`);
  say(`\n${tableOf(rows)}\n`);
  return [
    ...rows.flatMap(findingsOf),
    ...observer.names.flatMap((name) =>
      falseAlarms(observer.timelineOf(name)).map(({ fault }) => `${name} answered, and was down: ${fault?.message}`),
    ),
    ...bystanders.flatMap(({ name }) => naming(name, early).map(({ text }) => `${name} answered, and is in: ${text}`)),
    ...quotingLogs(home.messages()).map(({ text }) => `a message quotes a log: ${text}`),
  ];
}
