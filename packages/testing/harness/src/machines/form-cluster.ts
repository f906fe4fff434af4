import { existsSync, statSync } from "node:fs";
import { join } from "node:path";
import { until } from "../waiting.ts";
import type { Machine } from "./machine.ts";

/** How {@link formCluster} starts the nodes. */
export interface Formation<Member extends Machine> {
  /** Starts the daemon of a machine with these further flags. */
  readonly start: (member: Member, flags: readonly string[]) => Promise<unknown>;
  /** Beside `--bootstrap`. */
  readonly founderFlags?: readonly string[];
  readonly signal?: AbortSignal | undefined;
}

/** The first machine founds a cluster, and the others join it at once with its token. Resolves when all are started, before they are ready. */
export async function formCluster<Member extends Machine>(
  [founder, ...others]: readonly Member[],
  { start, founderFlags = [], signal }: Formation<Member>,
): Promise<void> {
  if (founder === undefined) throw new Error("a cluster needs a machine");
  await start(founder, ["--bootstrap", ...founderFlags]);
  const token = join(founder.dataDirectory, "join-token");
  await until(
    () => `the join token; the end of the founder's log:\n${founder.readDaemonLog().slice(-4_000)}`,
    () => existsSync(token) && statSync(token).size > 0,
    { withinMs: 120_000, signal },
  );
  await Promise.all(others.map((member) => start(member, ["--join", token])));
}
