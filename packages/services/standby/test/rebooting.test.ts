import { type PersistentVolume, rebootingAnnotation } from "@revoada/workload/internal/objects";
import { expect, test } from "vitest";
import type { ControllerContext } from "../src/controller/context.ts";
import { membersFor } from "../src/controller/members.ts";
import { VolumeHistory } from "../src/controller/volume-history.ts";
import { recordWith } from "./situations.ts";

const volume = { metadata: { name: "pvc-1" }, spec: {} } as PersistentVolume;

/** The cordoned standby b, while a pod of the volume waits for a node, as it does during a move. */
function standbyWith(annotations: object, awayMs?: number) {
  const status = { runtimeHandlers: [{ name: "process" }], allocatable: { pods: "9" } };
  const node = { metadata: { name: "b", annotations }, spec: { unschedulable: true }, status };
  const pod = { metadata: { name: "db", namespace: "shop" }, spec: { containers: [{ name: "db" }] } };
  const none = () => [];
  const cache = {
    ...{ recordsOn: none, podsOn: none, idsOn: none },
    get: ({ kind }: { kind: string }) => (kind === "Node" ? { object: node } : undefined),
    volumeWith: () => ({ object: volume }),
    podsOf: () => [{ object: pod }],
  };
  const context = {
    cache,
    clock: { monotonicMs: () => 0 },
    nodes: {
      list: () => [{ name: "b", isAlive: awayMs === undefined, facts: new Map() }],
      formation: () => ({ nodes: new Map() }),
    },
    cluster: { rights: () => ({ isRestricted: () => false }) },
    awayMs: () => awayMs ?? 0,
  } as unknown as ControllerContext;
  return membersFor(context, recordWith(), volume, new Set(), new VolumeHistory(1, 0)).get("b");
}

const rebooting = { [rebootingAnnotation]: "true" };

test("a cordon costs a standby its place, unless it is that of a reboot", () => {
  expect([{}, rebooting].map((marks) => standbyWith(marks)?.obstacle?.isLasting)).toEqual([true, false]);
});

test("a standby that reboots is waited for beyond two minutes, but not for ever", () => {
  const standings = [standbyWith({}, 600_000), standbyWith(rebooting, 600_000), standbyWith(rebooting, 7_200_000)];
  expect(standings.map((member) => member?.standing)).toEqual(["lost", "away", "lost"]);
});
