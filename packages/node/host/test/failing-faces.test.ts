import { silentLogger } from "@revoada/fabric";
import { virtualClock } from "@revoada/fabric/memory";
import { expect, onTestFinished, test } from "vitest";
import { FaceFailures } from "../src/faces/face-failures.ts";
import { failingFacesService } from "../src/services/failing-faces.ts";

test("a face that keeps crashing is a problem between its crashes, until it has outlived them", () => {
  const clock = virtualClock();
  const failures = new FaceFailures(clock);
  const crashAfter = (ms: number): string | undefined => {
    clock.advance(ms);
    const before = failures.problem("web");
    failures.onFailure(new Error("no lamps"));
    failures.onServed();
    return before;
  };
  failures.onServed();
  expect(crashAfter(120_000)).toBeUndefined();
  expect(failures.problem("web")).toContain("the face web was restarted: no lamps");
  expect(crashAfter(120_000)).toBeUndefined();
  expect(crashAfter(120_000)).toContain("the face web keeps failing: no lamps");
  expect(crashAfter(3_600_000)).toBeUndefined();
  clock.advance(30_000);
  expect(failures.problem("web")).toBeUndefined();
});

async function started(limitedTo?: string) {
  const clock = virtualClock();
  const stop = new AbortController();
  onTestFinished(() => stop.abort());
  const state = { condition: "forming", face: "starting", isAlive: true, own: new Map(), other: new Map() };
  const host = {
    ...{ clock, logger: silentLogger, signal: stop.signal, node: { id: "self" }, faces: [{ serve: () => undefined }] },
    cluster: { isRunning: () => true, health: () => state, gossip: () => state.own },
    faceReports: () => [{ package: "web", state: state.face }],
    nodes: {
      list: () => [{ id: "other", name: "shed", isAlive: state.isAlive, facts: state.other }],
      formation: () => ({ nodes: new Map([["other", { limitedTo }]]) }),
    },
  } as never;
  const service = await failingFacesService().create();
  await service.start(host);
  return { clock, state, problems: () => service.problems?.(host) };
}

test("a start that hangs is a problem after a minute in which the cluster took writes", async () => {
  const { clock, state, problems } = await started();
  await clock.advanceAsync(600_000);
  state.condition = "healthy";
  await clock.advanceAsync(55_000);
  expect(problems()).toEqual([]);
  await clock.advanceAsync(10_000);
  expect(problems()).toMatchObject([{ message: expect.stringContaining("web is not served"), failsHealth: true }]);
  expect(state.own.get("failing-faces")).toBe("web");
  state.face = "serving";
  await clock.advanceAsync(1_000);
  expect([problems(), state.own.get("failing-faces")]).toEqual([[], ""]);
});

test.for([
  [undefined, true],
  ["worker", false],
] as const)(
  "the face of a live node that is limited to %s fails the health of others: %s",
  async ([limit, failsHealth]) => {
    const { state, problems } = await started(limit);
    state.other.set("failing-faces", "web");
    expect(problems()).toMatchObject([{ message: expect.stringContaining("on shed (web)"), failsHealth }]);
    state.isAlive = false;
    expect(problems()).toEqual([]);
  },
);
