import { type App, type AppsQuestion, type AppsReport, FabricError } from "@revoada/fabric";
import { virtualClock } from "@revoada/fabric/memory";
import type { Pod } from "@revoada/workload/objects";
import { expect, test } from "vitest";
import { outcomeOf, renderOutcome } from "../src/cli/restored-apps.ts";
import { awaitApps } from "../src/restore/await-apps.ts";

const timeoutMs = 300_000;
const url = "https://shop.example.org/";
const running = { running: {} };
const ready = { conditions: [{ type: "Ready", status: "True" }], containerStatuses: [{ state: running, ready: true }] };
const inState = (state: object) => ({ containerStatuses: [{ state }] });
const pulling = inState({ waiting: { reason: "ContainerCreating" } });
const down = (link: NonNullable<App["fault"]>["link"], message: string): Partial<App> => ({
  state: "down",
  fault: { link, message },
});

/** The app `shop`, and the status of its pod. */
type Moment = readonly [app: Partial<App>, status?: object];

/** Waits for `shop`, beside an app that is down and was not restored. */
async function restore(at: (seconds: number) => Moment, signal = new AbortController().signal) {
  const clock = virtualClock();
  const startMs = clock.monotonicMs();
  const seconds = (): number => (clock.monotonicMs() - startMs) / 1000;
  const asked = new Set<string>();
  const programs = [{ pods: ["shop/web"] }];
  const usual = { id: "shop", name: "shop", state: "up", urls: [{ url }], unchecked: [], programs };
  const source = {
    pods: async () => [
      { metadata: { namespace: "shop", name: "web" }, spec: {}, status: at(seconds())[1] ?? ready } as Pod,
    ],
    async report({ ask = [] }: AppsQuestion) {
      for (const id of ask) asked.add(id);
      const other = { ...usual, id: "other", state: "down" };
      return { apps: [other, { ...usual, ...at(seconds())[0] }] as unknown as App[] };
    },
  };
  const wait = { isAffected: ({ id }: App) => id === "shop", timeoutMs, clock, signal, onProgress: () => undefined };
  const outcome = outcomeOf(await clock.run(awaitApps(source, wait), { withinMs: 2 * timeoutMs }));
  return { ...outcome, text: renderOutcome(outcome, (_style, text) => text), seconds: seconds(), asked };
}

test("an app that takes minutes to listen is restored once it answers, and no other app is asked", async () => {
  const done = await restore((seconds) => (seconds < 200 ? [down("pod", "web answers 502")] : [{}]));
  expect(done).toMatchObject({ outcome: "restored", seconds: 203, asked: new Set(["shop"]) });
  expect(done.text).toMatch(/^shop +answering +https:\/\/shop.example.org\/\n$/m);
});

test("an app that never answers is named with its broken link when the time is up", async () => {
  const done = await restore(() => [down("pod", "web answers 502")]);
  expect(done).toMatchObject({ outcome: "down", seconds: 300 });
  expect(done.text).toMatch(/^shop +down +web answers 502\nno answer from shop\./m);
});

test("an answer from before the restore does not count while the new pod is not ready", async () => {
  const done = await restore((seconds) => (seconds < 60 ? [{}, pulling] : [down("pod", "web answers 500")]));
  expect(done.outcome).toBe("down");
});

test("a status from a snapshot that its node corrects does not count", async () => {
  const crashed: Moment = [down("pod", "web exits with 1"), inState({ terminated: { exitCode: 1 } })];
  const done = await restore((seconds) => (seconds < 2 ? [{}] : crashed));
  expect(done).toMatchObject({ outcome: "down", seconds: 92, apps: [{ why: "web exits with 1" }] });
});

const unscheduled = { conditions: [{ type: "PodScheduled", status: "False", message: "0/1 nodes are available" }] };
const unsound = inState({ waiting: { reason: "ContainerCreating", message: "then run: rm /data/.revoada-unsound" } });
const waitsFor = (message: string) => inState({ waiting: { reason: "WaitingForDependency", message } });

test.for<[string, Moment, string, number, RegExp]>([
  ["was stopped", [{ state: "stopped" }], "restored", 3, /shop +stopped/],
  ["has no URL", [{ state: "running", urls: [] }], "unconfirmed", 3, /not asked: it has no URL\n.*none was asked/],
  ["has no node", [down("pod", "no node"), unscheduled], "unconfirmed", 30, /waiting +web: 0\/1 nodes/],
  ["waits for a person", [down("volume", "held"), unsound], "unconfirmed", 3, /waiting .*rm \/data/],
  ["has no address", [down("address", "it has no address")], "unconfirmed", 30, /waiting +it has no address/],
  [
    "answers beside a crashing service",
    [{ state: "failing", urls: [{ url, ingress: "shop", status: 200 }] }, inState({ terminated: { exitCode: 1 } })],
    "down",
    90,
    /a part of shop does not work/,
  ],
  [
    "waits for a failed Job",
    [down("pod", "failed"), waitsFor("waiting for the Job migrate, which has failed")],
    "down",
    3,
    /down +web: .*Job migrate/,
  ],
  [
    "waits for a running Job",
    [down("pod", "waits"), waitsFor("waiting for migrate to complete")],
    "unconfirmed",
    300,
    /shop +starting/,
  ],
  ["has no proxy", [down("proxy", "no proxy listens")], "down", 90, /down +no proxy listens/],
  ["still pulls its image", [down("pod", "starts"), pulling], "unconfirmed", 300, /not known to work yet: shop/],
  ["cannot be judged", [{ state: "unknown" }], "unconfirmed", 60, /shop +unknown/],
])("the restore of an app that %s", async ([, moment, outcome, seconds, text]) => {
  expect(await restore(() => moment)).toMatchObject({ outcome, seconds, text: expect.stringMatching(text) });
});

test.for([
  ["CONTROL_UNKNOWN_METHOD", false, 0, "this node runs without the service apps"],
  ["CONTROL_CLOSED", false, 0, "it failed"],
  ["RAFT_NO_QUORUM", true, 30, "it failed"],
] as const)("after %s the restore says that the apps were not checked", async ([code, retryable, seconds, why]) => {
  const done = await restore(() => {
    throw new FabricError(code, "it failed", { retryable });
  });
  expect(done).toMatchObject({ outcome: "unconfirmed", seconds, text: expect.stringContaining(`not checked: ${why}`) });
});

/** Waits for all apps of a cluster without pods. */
async function outcomeWith(report: (question: AppsQuestion) => AppsReport) {
  const clock = virtualClock();
  const source = { pods: async () => [], report: async (question: AppsQuestion) => report(question) };
  const { signal } = new AbortController();
  const wait = { isAffected: () => true, timeoutMs, clock, signal, onProgress: () => undefined };
  return outcomeOf(await clock.run(awaitApps(source, wait), { withinMs: 2 * timeoutMs }));
}

test("a cluster that cannot list its apps is not taken for one that has none", async () => {
  const unknown = "the leader is starting, or runs an earlier release";
  expect(await outcomeWith(() => ({ unknown, apps: [] }))).toMatchObject({
    outcome: "unconfirmed",
    appsUnchecked: unknown,
  });
  expect(await outcomeWith(() => ({ apps: [] }))).toMatchObject({ outcome: "restored" });
});

test("an app that hangs is down, although each new result comes too late", async () => {
  const shop = { id: "shop", name: "shop", urls: [{ url }], unchecked: [], programs: [] };
  const done = await outcomeWith(({ ask }) => ({
    apps: [{ ...shop, ...(ask === undefined ? down("pod", "web hangs") : { state: "unknown" }) } as unknown as App],
  }));
  expect(done).toMatchObject({ outcome: "down", apps: [{ why: "web hangs" }] });
});

test("an interrupt ends the wait with what is known", async () => {
  const interrupt = new AbortController();
  const done = await restore((seconds) => {
    if (seconds >= 10) interrupt.abort();
    return [down("pod", "starts"), pulling];
  }, interrupt.signal);
  expect(done).toMatchObject({ appsUnchecked: "the wait was interrupted", apps: [{ result: "starting" }] });
});
