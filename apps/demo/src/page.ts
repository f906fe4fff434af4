import { setTimeout as pause } from "node:timers/promises";
import { loginLink } from "@revoada/face-ui/login";
import { closely, stablePort, until } from "@revoada/harness";
import type { DaemonHost } from "@revoada/harness/daemons";
import type { Daemon, Fleet } from "./fleet.ts";
import type { Progress } from "./report.ts";

/** How long a person has to open the link before the first failure. */
const openingMs = 20_000;
/** For somebody who comes back to the terminal much later. */
const linkTtlMs = 24 * 3_600_000;
const withinMs = 60_000;

/** The page on which a person watches the demonstration. */
export interface WatchedPage {
  readonly daemon: Daemon;
  /** Waits out what is left of the time to open the link. */
  giveTime(): Promise<void>;
}

/** The port of the page stays, so that an open page finds it after a restart. */
export async function pageHost(): Promise<DaemonHost> {
  return { extraArguments: ["--face", `ui?listen=127.0.0.1:${await stablePort()}`] };
}

export async function linkTo({ name, directory }: Daemon): Promise<string> {
  return (await until(`the page of ${name}`, () => loginLink(directory, { ttlMs: linkTtlMs }), closely(withinMs))).url;
}

/** Prints a link to the page of the last daemon, which is never killed. */
export async function offerPage(fleet: Fleet, progress: Progress): Promise<WatchedPage> {
  const daemon = fleet.daemons.at(-1) as Daemon;
  const link = await linkTo(daemon);
  const untilMs = performance.now() + openingMs;
  progress.step(`open the page of ${daemon.name} to watch the failover:`);
  progress.note(link);
  return {
    daemon,
    async giveTime() {
      const leftMs = untilMs - performance.now();
      if (leftMs > 0) progress.step(`the leader is killed in ${Math.ceil(leftMs / 1000)} s; open the link above now`);
      await pause(Math.max(0, leftMs));
      // It may have won an election. A restart hands that over.
      if ((await fleet.leader()).daemon !== daemon) return;
      await daemon.stop();
      await fleet.restart(daemon);
    },
  };
}
