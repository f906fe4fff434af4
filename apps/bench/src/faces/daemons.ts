import { fileURLToPath } from "node:url";
import { Fleet, until } from "@revoada/node/unstable/fleet";
import { cpuSecondsOf, pause, residentBytesOf } from "../host.ts";
import { noteEnding } from "../leftovers.ts";
import { Worker } from "../processes.ts";
import type { Member } from "../turns.ts";
import type * as Caller from "./caller.ts";

const size = 3;
export const compiledMain: string = fileURLToPath(
  new URL("dist/main.js", import.meta.resolve("@revoada/node/package.json")),
);

/** Three compiled daemons, and a process of callers. */
export class Daemons implements AsyncDisposable {
  readonly caller: Worker<typeof Caller> = new Worker(new URL("./caller.ts", import.meta.url));
  readonly fleet: Fleet;
  #connectedPid: number | undefined;

  constructor(
    directory: string,
    flags: readonly string[] | ((index: number) => readonly string[]) = [],
    strategy = "homelab",
    packagedCommand?: string,
  ) {
    // A fleet shares a compile cache, which a daemon that npm has installed does not have. A package keeps its own.
    const environment = packagedCommand === undefined ? { NODE_DISABLE_COMPILE_CACHE: "1" } : {};
    const program = packagedCommand === undefined ? [process.execPath, compiledMain] : [packagedCommand];
    // Not detached: Linux schedules by session, and etcd's members share this one.
    const host = { program, detached: false, environment };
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
        return cpuSecondsOf(pid);
      },
      get residentBytes() {
        return residentBytesOf(pid);
      },
    }));
  }

  /** Waits until the daemons together use less than a third of a core. */
  async untilIdle(sampleMs = 3_000): Promise<void> {
    const members = await this.members();
    const cpuMs = (): number => 1_000 * members.reduce((sum, member) => sum + member.cpuSeconds, 0);
    await until("the end of background work", 600_000, async () => {
      const before = cpuMs();
      await pause(sampleMs);
      return cpuMs() - before < sampleMs / 3 || undefined;
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.caller.kill();
    await this.fleet[Symbol.asyncDispose]();
  }
}
