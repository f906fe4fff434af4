/** What the events of a year share, and the owner's waits. */
import type { Incident } from "@revoada/fabric";
import { until } from "@revoada/harness";
import type { DebianGuest } from "@revoada/harness/machines";
import type { HealthReport } from "@revoada/host/internal/client";
import { patiently } from "../home/patience.ts";
import type { Claim } from "../standby/cluster.ts";
import type { Notice } from "./claims.ts";
import type { AppName, YearEvent } from "./plan.ts";
import type { SavedApp, WatchedApp } from "./watched-app.ts";
import type { YearHome } from "./year-home.ts";

export interface Backup {
  readonly id: string;
  readonly apps: ReadonlyMap<AppName, SavedApp>;
}

/** The year so far. */
export interface Year {
  readonly home: YearHome;
  readonly apps: readonly WatchedApp[];
  /** The oldest first. */
  readonly backups: Backup[];
  /** Undefined while the earlier release runs. */
  upgradedMs: number | undefined;
  readonly signal: AbortSignal;
  readonly say: (line: string) => void;
}

/** One event of it. */
export interface Stage {
  readonly year: Year;
  readonly home: YearHome;
  readonly event: YearEvent;
  readonly app: WatchedApp;
  readonly signal: AbortSignal;
  /** Notes what is wrong, and lets the event go on. */
  readonly find: (finding: string) => void;
  /** Notes that the owner has to do something beyond starting the event. */
  readonly act: (what: string) => void;
}

export function incidentsOf({ home }: Pick<Year, "home">): Promise<readonly Incident[]> {
  return home.ask((node) => node.incidents(), home.reachable);
}

export function healthOf({ home }: Pick<Year, "home">, guest: DebianGuest): Promise<HealthReport> {
  return home.ask((node) => node.health(), [guest]);
}

export function noticesOf({ home }: Pick<Year, "home">): readonly Notice[] {
  return home.messages().map(({ atMs, body }) => {
    const { revoada } = JSON.parse(body) as { revoada: Notice & { title: string } };
    return { ...revoada, arrivedMs: atMs, lines: [revoada.title, ...revoada.lines] };
  });
}

async function claimsOf({ home }: Pick<Year, "home">): Promise<readonly Claim[]> {
  return (await home.call<{ readonly volumes: readonly Claim[] }>("volume.list")).volumes;
}

/** The node that has an app's data. */
export function nodeOf(stage: Stage, { name }: WatchedApp = stage.app): Promise<string> {
  const ask = async (): Promise<string | undefined> =>
    (await claimsOf(stage)).find(({ namespace }) => namespace === name)?.node;
  return until(`the node of ${name}`, ask, patiently(stage));
}

export async function untilAnswers(year: Pick<Year, "signal">, apps: readonly WatchedApp[]): Promise<void> {
  const nowMs = Date.now();
  await until(
    "answers",
    () => {
      const silent = apps.filter(({ visitor }) => !visitor.answers(nowMs)).map(({ name }) => name);
      if (silent.length > 0) throw new Error(`none from ${silent.join(", ")}`);
      return true;
    },
    patiently(year),
  );
}

/** Until `revoada health` passes on all machines, which includes the copies of the volumes. */
export async function untilHealthy(year: Pick<Year, "home" | "signal">): Promise<void> {
  const isHealthy = async (): Promise<boolean> => {
    for (const guest of year.home.members) {
      const { ok, condition, problems = [] } = await healthOf(year, guest);
      const failures = problems.filter(({ failsHealth }) => failsHealth).map(({ message }) => message);
      if (!ok) throw new Error(`${guest.name} is ${[condition, ...failures].join("; ")}`);
    }
    return true;
  };
  await until("health", isHealthy, patiently(year));
}

/** For a command that has said that the app answers: the very next request must. */
export async function expectAnswer({ app, find }: Stage, claim: string): Promise<void> {
  try {
    const reading = await app.visitor.read();
    for (const finding of app.checkVersion(reading)) find(`after "${claim}", ${app.name} ${finding}`);
  } catch (error) {
    find(`after "${claim}", ${app.name} does not answer: ${/curl: \(.*/.exec(String(error))?.[0] ?? String(error)}`);
  }
}
