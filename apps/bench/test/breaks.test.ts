import { describe, expect, test } from "vitest";
import { falseAlarms, judgeTrial, naming, quotingLogs } from "../src/home/judge.ts";
import type { Timeline, Verdict } from "../src/home/observer.ts";

type States = Readonly<Record<number, Verdict["state"]>>;

/** A visit every 5 s, which fails between these seconds, and the states by the second of their start. */
function timelineOf([from, to]: readonly [number, number], states: States): Timeline {
  const seconds = Array.from({ length: 80 }, (_, place) => place * 5);
  return {
    visits: seconds.map((at) => ({
      atMs: at * 1000,
      endedMs: at * 1000,
      failure: at > from && at <= to ? "read: 502" : undefined,
    })),
    verdicts: Object.entries({ 0: "up", ...states } as States).map(([at, state]) => ({
      atMs: Number(at) * 1000,
      state,
    })),
  };
}

const message = (at: number, text = "photos is down") => ({ atMs: at * 1000, text, body: text });

/** The break is from second 10 to second 210. */
function judge(states: States, messagesAt: readonly number[], outage: readonly [number, number] = [10, 215]) {
  const timelines = new Map([["photos", timelineOf(outage, states)]]);
  const messages = messagesAt.map((at) => message(at));
  return judgeTrial({ struckMs: 10_000, repairedMs: 210_000, endedMs: 400_000, timelines, messages });
}

describe("a break", () => {
  const seen: States = { 60: "down", 230: "up" };

  test("that is seen and told in time has no finding", () => {
    expect(judge(seen, [100, 240])).toMatchObject({
      agreedAfterMs: 50_000,
      messageAfterMs: 90_000,
      misses: [],
      faults: [],
    });
  });

  test.for<readonly [string, States, readonly number[], string]>([
    ["is never seen", {}, [100], 'the state "down" is missing'],
    ["is seen late", { 101: "down", 230: "up" }, [120], 'the state "down" took 91 s'],
    ["is called up in between", { ...seen, 90: "up", 150: "down" }, [100], 'the state "down" took 140 s'],
    ["is told only after its repair", seen, [240], "the message is missing"],
    ["is told late", seen, [191], "the message took 181 s"],
  ])("that %s is missed", ([, states, messagesAt, miss]) => {
    expect(judge(states, messagesAt).misses).toEqual([miss]);
  });

  test("that is told twice, or whose repair is, has a fault", () => {
    expect(judge(seen, [100, 120, 240, 250]).faults).toEqual([
      "2 messages during the break",
      "2 messages after the repair",
    ]);
  });

  test("whose app stays down after the repair has a fault", () => {
    expect(judge({ 60: "down", 320: "up" }, [100]).faults).toEqual(["photos answers after the repair, but stays down"]);
  });

  test("that the visitor hardly notices has a fault", () => {
    expect(judge({}, [], [10, 20]).faults).toEqual(["the visitor saw no lasting outage, so it proves nothing"]);
  });
});

test("an app that is called down long after its last failed visit is a false alarm", () => {
  expect(falseAlarms(timelineOf([10, 50], { 30: "down", 60: "up", 300: "down" }))).toEqual([
    { atMs: 300_000, state: "down" },
  ]);
});

test("messages are matched by an app's whole name, and by lines of its log", () => {
  const messages = [message(1, "bookmarks is down"), message(2, "books is down: private-output: unknown setting")];
  expect(naming("books", messages)).toEqual([messages[1]]);
  expect(quotingLogs(messages)).toEqual([messages[1]]);
});
