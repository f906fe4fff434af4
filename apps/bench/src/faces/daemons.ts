import { type Daemon, Fleet } from "../fleet.ts";
import { residentBytesOf, treeCpuSecondsOf } from "../host.ts";
import { noteEnding, TemporaryDirectory } from "../leftovers.ts";
import { packagedCommand } from "../packaged.ts";
import { Worker } from "../processes.ts";
import { type Member, untilIdle } from "../turns.ts";
import type * as Caller from "./caller.ts";

const size = 3;

/** Three packaged daemons, and a process of callers. */
export class Daemons implements AsyncDisposable {
  readonly caller: Worker<typeof Caller> = new Worker(new URL("./caller.ts", import.meta.url));
  readonly fleet: Fleet;
  #connectedPid: number | undefined;

  constructor(
    directory: string,
    flags: readonly string[] | ((index: number) => readonly string[]) = [],
    strategy = "homelab",
    command: string = packagedCommand(),
  ) {
    // Not detached: Linux schedules by session, and etcd's members share this one.
    const host = { program: [command], detached: false };
    const flagsOf = typeof flags === "function" ? flags : () => flags;
    this.fleet = new Fleet({
      directory,
      size,
      strategy,
      hostOf: (index) => ({ ...host, extraArguments: flagsOf(index) }),
    });
    for (const daemon of this.fleet.daemons) noteEnding(() => daemon.signal("SIGKILL"));
  }

  async form(): Promise<void> {
    await this.fleet.form();
    await this.fleet.whole({ alive: size });
  }

  /** Connects the callers to the leader and returns the daemons, the leader first. */
  async members(): Promise<readonly Member[]> {
    const { daemon: leader } = await this.fleet.leader();
    if (this.#connectedPid !== leader.pid) {
      await this.caller.call("connect", leader.directory);
      this.#connectedPid = leader.pid;
    }
    const followers = this.fleet.daemons.filter((daemon) => daemon !== leader);
    return [leader, ...followers].map(({ pid = 0 }) => ({
      get cpuSeconds() {
        return treeCpuSecondsOf(pid);
      },
      get residentBytes() {
        return residentBytesOf(pid);
      },
    }));
  }

  /** Waits until the daemons together use less than a third of a core. */
  async untilIdle(sampleMs = 3_000): Promise<void> {
    await untilIdle(await this.members(), sampleMs);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.caller.kill();
    await this.fleet[Symbol.asyncDispose]();
  }
}

/** Forms three daemons that end with `stack`. */
export async function formDaemons(
  stack: AsyncDisposableStack,
  command: string,
  flags: readonly string[],
): Promise<{ readonly leader: Daemon; readonly members: readonly Member[] }> {
  const directory = stack.use(new TemporaryDirectory("daemons")).path;
  const daemons = stack.use(new Daemons(directory, flags, "homelab", command));
  await daemons.form();
  return { leader: (await daemons.fleet.leader()).daemon, members: await daemons.members() };
}
