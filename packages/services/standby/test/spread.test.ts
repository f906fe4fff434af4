import { noLimitBytes } from "@revoada/workload/internal/objects";
import { expect, test } from "vitest";
import { Spreader } from "../src/controller/spreader.ts";
import { decide } from "../src/core/decide.ts";
import { noPool, type Report } from "../src/core/report.ts";
import type { Member } from "../src/core/situation.ts";
import { primary, recordWith, situation, standby } from "./situations.ts";

interface World {
  readonly volumes?: number;
  readonly c?: Report;
  readonly members?: Record<string, Partial<Member>>;
  readonly hasCompanions?: boolean;
}

/** Whether the first of a's volumes, which all have their copy on b, begins one on c after a calm minute. */
function movesCopy({ volumes = 2, c = noPool, members = {}, hasCompanions = false }: World): boolean {
  const neighbours = Array.from({ length: volumes }, (_, index) => recordWith({ id: `pvc-${index + 1}` }));
  const now = situation({ a: primary(5), b: standby(5), c }, {}, { d: { standing: "lost" }, ...members });
  const spreader = new Spreader();
  const record = recordWith();
  const counts = [0, 60_000].map((nowMs) => {
    const weighed = spreader.begin(record, now, { neighbours, hasCompanions }, nowMs);
    return decide(record, spreader.end(record, weighed, nowMs)).record.standbys.length;
  });
  expect(counts[0]).toBe(1);
  return counts[1] === 2;
}

test.for<readonly [string, World]>([
  ["has fewer of its primary's copies", {}],
  ["runs no app, from one that does", { volumes: 1, members: { b: { primaries: 1 } } }],
])("a copy moves to a node that %s", ([, world]) => expect(movesCopy(world)).toBe(true));

test.for<readonly [string, World]>([
  ["that would gain nothing", { volumes: 1 }],
  ["the other node lacks room", { c: { ...noPool, refusal: "it lacks room" } }],
  ["the pods do not fit there", { members: { c: { fitsPods: false } } }],
  ["the other node is a restricted worker", { members: { c: { isRestricted: true } } }],
  ["it would come into the primary's zone", { members: { b: { zone: "two" } } }],
  ["a machine reboots", { members: { d: { standing: "alive", isEligible: false, isRebooting: true } } }],
  ["its pod has other volumes", { hasCompanions: true }],
])("a copy stays if %s", ([, world]) => expect(movesCopy(world)).toBe(false));

test("only a volume with a limit can be nearly full", () => {
  const problemsAt = (sizeBytes: number) => {
    const now = situation({ a: primary(5, { usedBytes: 0.9 * sizeBytes }), b: standby(5) });
    return decide(recordWith({ sizeBytes }), now).record.problems.map(({ message }) => message);
  };
  expect([2 ** 30, noLimitBytes].map(problemsAt)).toEqual([[expect.stringMatching(/85 % full.*--size/)], []]);
});
