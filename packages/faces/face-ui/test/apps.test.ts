import type { App, AppsReport, ClusterOverview } from "@revoada/fabric";
import { systemClock } from "@revoada/fabric/node";
import { expect, test } from "vitest";
import { appsOn, overviewOf, shop, tablesOn } from "./app-reports.ts";
import { TestPage } from "./support.ts";

const fault = { link: "pod", message: "db exits with 1" } as const;
const unknown: AppsReport = { unknown: "no quorum", apps: [{ ...shop, state: "unknown", sinceMs: undefined }] };

/** A page whose pauses end only by hand. `pass` ends those of one length. */
function steppedPage(overview: ClusterOverview) {
  const pauses = new Map<() => void, number>();
  const schedule = (ms: number, callback: () => void) => {
    pauses.set(callback, ms);
    return () => void pauses.delete(callback);
  };
  const page = new TestPage({ overview, clock: { ...systemClock(), wallMs: () => 50_000, schedule } });
  const pass = (ms: number): void => {
    for (const [callback] of Array.from(pauses).filter(([, length]) => length === ms)) {
      pauses.delete(callback);
      callback();
    }
  };
  return { page, pass };
}

test("an app's row has what the service reports, with its details", async () => {
  const more = { state: "down", fault, planned: "an update", unchecked: ["port 22"], isMuted: true } as const;
  const history = [{ atMs: 1000, state: "down", why: fault.message }] as const;
  const app: App = { ...shop, ...more, history, mutedUntilMs: 9000 };
  expect(await appsOn(new TestPage({ overview: overviewOf(() => ({ apps: [app] })) }))).toEqual([
    {
      ...{ id: "team/shop", name: "team/shop", state: "down", sinceMs: 1000, why: "db exits with 1" },
      ...{ planned: "an update", unchecked: ["port 22"], isMuted: true, mutedUntilMs: 9000, history },
      urls: [{ url: "https://shop.example.org", address: "192.0.2.100", status: 302 }],
      backup: { state: "saved", atMs: 2000 },
      survival: { state: "survives" },
    },
  ]);
});

test("a node without the service says so", async () => {
  const { summary } = await tablesOn(new TestPage({ overview: overviewOf(() => undefined) }));
  expect(summary[0]?.appsUnknown).toBe("this node does not run the service apps");
});

test("an outage is in the history, and ends an earlier prediction, before the details are read again", async () => {
  let app = shop;
  const asked: boolean[] = [];
  const { page, pass } = steppedPage(overviewOf((hasDetails) => (asked.push(hasDetails), { apps: [app] })));
  await page.start();
  expect(asked).toEqual([]);
  await page.tables();
  app = { ...shop, state: "down", sinceMs: 7000, fault };
  pass(2000);
  const [row] = (await page.tables()).apps;
  expect(row?.survival).toEqual({ state: "unknown" });
  expect(row?.history).toEqual([
    { atMs: 1000, state: "up" },
    { atMs: 7000, state: "down", why: fault.message },
  ]);
  expect(asked.filter(Boolean)).toHaveLength(1);
});

test.for<[string, () => AppsReport]>([
  ["the service knows nothing", () => unknown],
  [
    "the read fails",
    () => {
      throw new Error("no answer");
    },
  ],
])("when %s, an app that was up is not known from then on", async ([, later]) => {
  let report = (): AppsReport => ({ apps: [shop] });
  const { page, pass } = steppedPage(overviewOf(() => report()));
  await tablesOn(page);
  report = later;
  pass(2000);
  const { apps, summary } = await page.tables();
  expect(summary[0]?.appsUnknown).toBeDefined();
  expect(apps).toMatchObject([
    {
      state: "unknown",
      survival: { state: "unknown" },
      history: [{ state: "up" }, { atMs: 50_000, state: "unknown" }],
    },
  ]);
});

test("while a new leader has not asked an app yet, its past stays in the history", async () => {
  let app = shop;
  const { page, pass } = steppedPage(overviewOf(() => ({ apps: [app] })));
  await tablesOn(page);
  app = { ...shop, state: "unknown", sinceMs: undefined };
  pass(2000);
  expect((await page.tables()).apps[0]?.history?.at(-1)).toEqual({ atMs: 50_000, state: "unknown" });
});

test.for<[number | undefined, number]>([
  [8000, 8000],
  [undefined, 1000],
])("on a page that opens without a quorum, lost at %s, the history is not known from %s", async ([sinceMs, atMs]) => {
  const report = { ...unknown, apps: unknown.apps.map((one) => ({ ...one, sinceMs })) };
  const [app] = await appsOn(new TestPage({ overview: overviewOf(() => report) }));
  expect(app?.history?.at(-1)).toEqual({ atMs, state: "unknown" });
});

test("apps are no longer read once nobody looks", async () => {
  let reads = 0;
  const { page, pass } = steppedPage(overviewOf(() => (reads++, { apps: [] })));
  await page.start();
  const session = await page.logIn();
  // This request holds the observer, and ends by itself.
  await (await page.ask("evidence?incident=1", session)).text();
  pass(15_000);
  await page.logIn();
  const before = reads;
  pass(2000);
  pass(10_000);
  await page.logIn();
  expect([before, reads]).toEqual([2, 2]);
});
