import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { type GroupNode, NodeGroup } from "../node-group.ts";
import type { Scope } from "../scope.ts";
import type { Phase, StoreKind } from "./replica.ts";
import type * as Replica from "./replica.ts";

/** The phases of a snapshot transfer between two replicas. */
export interface SnapshotFigures {
  readonly store: StoreKind;
  readonly keys: number;
  /** The baseline without load. */
  readonly idle: Phase;
  /** The leader makes its state durable: a file, or a flush of the store. */
  readonly saved: Phase;
  /** The leader takes a snapshot and streams it. */
  readonly sent: Phase;
  readonly received: Phase;
  readonly installed: Phase;
  readonly terms: number;
}

const keysPerOrder = 50_000;
const script = new URL("./replica.ts", import.meta.url);

function phaseOf(phases: readonly Phase[], name: string): Phase {
  const found = phases.find((phase) => phase.name === name);
  if (found === undefined) throw new Error(`the phase ${name} was not seen`);
  return found;
}

async function until(condition: () => Promise<boolean>, withinMs: number): Promise<void> {
  const endMs = performance.now() + withinMs;
  while (!(await condition())) {
    if (performance.now() > endMs) throw new Error(`it did not come about within ${withinMs} ms`);
    await pause(100);
  }
}

async function measure(store: StoreKind, keys: number): Promise<SnapshotFigures> {
  await using group = new NodeGroup<typeof Replica>(script, 2);
  const [sender, receiver] = group.members as [GroupNode<typeof Replica>, GroupNode<typeof Replica>];
  await group.each((member) => member.open());
  await group.each((member) => member.call("openStore", store, join(member.home.directory, "store")));
  // Use batches, so that no command times out on a busy host.
  for (let from = 0; from < keys; from += keysPerOrder)
    await sender.call("fill", from, Math.min(keys, from + keysPerOrder));
  const first = await sender.call("start", true, group.places, sender.home.seed);
  await until(async () => (await sender.call("status")).role === "leader", 60_000);
  await sender.call("beginPhase", "idle");
  await pause(3000);
  await sender.call("beginPhase", "saved");
  await sender.call("compact");
  const second = await receiver.call("start", false, group.places, receiver.home.seed);
  await sender.call("setLoad", true);
  await receiver.call("beginPhase", "receive");
  await sender.call("beginPhase", "sent");
  await sender.call("addLearner", first, second);
  const { appliedIndex } = await sender.call("status");
  await until(async () => (await receiver.call("status")).appliedIndex >= appliedIndex, 600_000);
  const leader = await sender.call("endPhases");
  await sender.call("setLoad", false);
  const follower = await receiver.call("endPhases");
  const idle = phaseOf(leader, "idle");
  return {
    store,
    keys,
    idle,
    saved: phaseOf(leader, "saved"),
    sent: phaseOf(leader, "sent"),
    received: phaseOf(follower, "receive"),
    installed: phaseOf(follower, "install"),
    terms: phaseOf(leader, "sent").term - idle.term,
  };
}

/** Measures event loop stalls while a million keys are saved, sent, received and installed under light load. */
export async function measureSnapshots({ quick, say }: Scope): Promise<readonly SnapshotFigures[]> {
  const keys = quick ? 100_000 : 1_000_000;
  const figures: SnapshotFigures[] = [];
  for (const store of ["file", "memory"] as const) {
    const measured = await measure(store, keys);
    figures.push(measured);
    const { saved, sent, received, installed } = measured;
    const stalls = [saved, sent, received, installed].map(({ longestStallMs }) => Math.round(longestStallMs));
    say(`${keys} keys in ${store}: saved, sent, received, installed with stalls of ${stalls.join(", ")} ms at most`);
  }
  return figures;
}
