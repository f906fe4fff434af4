import { fileURLToPath } from "node:url";
import { Fleet } from "@revoada/node/unstable/fleet";
import { cpuSecondsOf, residentBytesOf } from "../host.ts";
import { noteEnding } from "../leftovers.ts";
import { Worker } from "../processes.ts";
import type { Member } from "../turns.ts";
import type { FaceOrder } from "./caller.ts";

const size = 3;
const compiledMain = fileURLToPath(new URL("dist/main.js", import.meta.resolve("@revoada/node/package.json")));

/** Three compiled daemons, and a process of callers. */
export class Daemons implements AsyncDisposable {
  readonly caller: Worker = new Worker(new URL("./caller.ts", import.meta.url));
  readonly fleet: Fleet;
  #connectedPid: number | undefined;

  constructor(directory: string, extraArguments: readonly string[] = []) {
    // A fleet shares a compile cache, which an installed daemon does not have.
    const environment = { NODE_DISABLE_COMPILE_CACHE: "1" };
    // Not detached: Linux schedules by session, and etcd's members share this one.
    const host = { program: [process.execPath, compiledMain], detached: false, environment };
    this.fleet = new Fleet({ directory, size, extraArguments, hostOf: () => host });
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
      await this.ask({ type: "connect", directory: leader.directory });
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

  ask(order: FaceOrder): Promise<unknown> {
    return this.caller.ask(order);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.caller.kill();
    await this.fleet[Symbol.asyncDispose]();
  }
}
