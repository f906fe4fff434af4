import type { ReplicaId } from "@revoada/fabric";
import { until } from "@revoada/node/unstable/fleet";
import { startOrDispose } from "../leftovers.ts";
import type { LoadOptions, LoadResult } from "../load.ts";
import { NodeGroup } from "../node-group.ts";
import type * as Member from "./member.ts";

const script = new URL("./member.ts", import.meta.url);
/** Timeout for any fleet operation. */
const patienceMs = 150_000;

/** Three processes that run the same groups, led by each of them in turn. */
export class Fleet extends NodeGroup<typeof Member> {
  readonly name: string;
  readonly groups: number;
  #replicas: readonly (readonly ReplicaId[])[] = [];

  static open(name: string, kind: Member.FleetKind): Promise<Fleet> {
    return startOrDispose(new Fleet(name, "alone" in kind ? 1 : kind.groups), (fleet) => fleet.#found(kind));
  }

  private constructor(name: string, groups: number) {
    super(script, 3);
    this.name = name;
    this.groups = groups;
  }

  async #found(kind: Member.FleetKind): Promise<void> {
    await this.each((member) => member.open());
    const stores = await this.each((member, at) => member.call("start", kind, at === 0, this.places));
    this.#replicas = Array.from({ length: this.groups }, (_, at) => stores.map((ofOne) => ofOne[at] as ReplicaId));
    await this.whole();
  }

  /** Waits until each group has its intended leader and has caught up. */
  async whole(): Promise<void> {
    const over = this.places.map(({ id }) => id);
    await until(`whole groups of ${this.name}`, patienceMs, async () => {
      const members = await this.each((member) => member.call("statuses"));
      const isSpread = Array.from({ length: this.groups }, (_, at) => at).every((at) => {
        const leader = over[at % over.length];
        const commitIndex = Math.max(...members.map((groups) => groups[at]?.commitIndex ?? 0));
        return members.every((groups) => {
          const status = groups[at];
          return (
            status?.leader === leader &&
            status?.configuration.voters.length === 3 &&
            status.appliedIndex === commitIndex
          );
        });
      });
      if (!isSpread) await this.each((member) => member.call("arrange", this.#replicas, over));
      return isSpread || undefined;
    });
  }

  /** Total resource usage of the three processes since they started. */
  async usage(): Promise<Member.Usage> {
    const used = await this.each((member) => member.call("usage"));
    const sum = (pick: (usage: Member.Usage) => number): number =>
      used.reduce((total, usage) => total + pick(usage), 0);
    return {
      cpuSeconds: sum((each) => each.cpuSeconds),
      sentBytes: sum((each) => each.sentBytes),
      sentFrames: sum((each) => each.sentFrames),
    };
  }

  /** Runs callers in the leaders' processes, one per group if there are enough groups. */
  async load(options: LoadOptions): Promise<readonly LoadResult[]> {
    const members = await this.each((member) => member.call("statuses"));
    const led = members.map((groups) => groups.filter(({ role }) => role === "leader").length);
    const all = led.reduce((sum, each) => sum + each, 0);
    const results = await this.each(async (member, at) => {
      const callers = Math.round((options.callers * (led[at] ?? 0)) / all);
      return callers === 0 ? [] : [await member.call("load", { ...options, callers })];
    });
    return results.flat();
  }

  /** Current resident memory of the three processes. */
  get residentBytes(): number {
    return this.members.reduce((sum, worker) => sum + worker.residentBytes, 0);
  }
}
