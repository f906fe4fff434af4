import type { App, AppFault, Incident, IncidentProgram } from "@revoada/fabric";
import { describe, expect, test } from "vitest";
import { World } from "./world.ts";

const down = "photos is down: db exits with 1";
const fault = (link: AppFault["link"], message: string, cause?: string): Partial<App> => ({
  fault: { link, message, cause },
});

function start(...names: string[]): Promise<World> {
  return World.start((world) => {
    for (const name of names) world.setApp(name, "up", { sinceMs: 1 });
  });
}

/** Breaks photos, and waits for its message. */
async function reported(...others: string[]): Promise<World> {
  const world = await start("photos", ...others);
  world.setApp("photos", "down");
  expect(await world.pass(66)).toEqual([down]);
  return world;
}

describe("an app", () => {
  test("that stays down is reported after a minute, without further writes, and again when it answers", async () => {
    const world = await start("photos");
    const quiet = world.catalog.revision();
    world.setApp("photos", "down");
    expect(await world.pass(56)).toEqual([]);
    expect(world.catalog.revision()).toBe(quiet);
    expect(await world.pass(10)).toEqual([down]);
    expect(world.sent).toMatchObject([{ event: "app", severity: "critical" }]);
    const told = world.catalog.revision();
    await world.pass(174);
    expect(world.catalog.revision()).toBe(told);
    world.setApp("photos", "up");
    expect(await world.pass(200)).toEqual(["photos answers again, after 4 min"]);
    expect(world.sent[1]?.lines).toEqual(["Working since 2027-01-01 00:04:06 UTC."]);
  });

  test("that was not asked is not said to answer", async () => {
    const world = await reported();
    world.setApp("photos", "running");
    expect(await world.pass(70)).toEqual(["photos runs again, after 1 min"]);
  });

  test("with a failing job is a warning, and is reported again if it goes down", async () => {
    const world = await start("photos");
    const failing = fault("job", "the job dump keeps failing");
    world.setApp("photos", "failing", failing);
    expect(await world.pass(200)).toEqual(["photos is failing: the job dump keeps failing"]);
    expect(world.sent[0]?.severity).toBe("warning");
    world.setApp("photos", "down");
    expect(await world.pass(100)).toEqual([down]);
    world.setApp("photos", "failing", failing);
    expect(await world.pass(320)).toEqual(["photos is failing: the job dump keeps failing"]);
    world.setApp("photos", "up");
    expect(await world.pass(70)).toEqual([expect.stringMatching(/^photos has recovered/)]);
  });

  test("that was failing has its minute too if a new leader finds it down", async () => {
    const world = await start("photos");
    // The report dates both states by the first failure.
    const sinceMs = world.clock.wallMs();
    world.setApp("photos", "failing", fault("job", "the job dump keeps failing"));
    expect(await world.pass(200)).toHaveLength(1);
    world.cluster.elect("b");
    world.setApp("photos", "down", { sinceMs });
    expect(await world.pass(56)).toEqual([]);
    expect(await world.pass(10)).toEqual([down]);
  });

  test("sends nothing for planned updates in a row or a short fault, but does for an update that fails", async () => {
    const world = await start("photos");
    for (const planned of ["an update", "an update", undefined, "an update", "a reboot"]) {
      world.setApp("photos", "down", { planned });
      await world.pass(planned === undefined ? 20 : 100);
      world.setApp("photos", "up");
      await world.pass(10);
    }
    const sinceMs = world.clock.wallMs();
    world.setApp("photos", "down", { planned: "an update" });
    await world.pass(180);
    expect(world.sent).toEqual([]);
    world.setApp("photos", "down", { sinceMs });
    expect(await world.pass(6)).toEqual([down]);
  });

  test.for(["unknown", "starting"] as const)("that is %s neither begins nor ends a fault", async (state) => {
    const world = await reported("blog");
    world.setApp("photos", state);
    world.setApp("blog", state);
    await world.pass(200);
    world.setApp("photos", "down");
    await world.pass(200);
    expect(world.sent).toHaveLength(1);
  });

  test.for(["deleted", "stopped", "muted"])("that is %s ends without a message", async (end) => {
    const world = await reported();
    if (end === "deleted") world.apps?.clear();
    else world.setApp("photos", end === "muted" ? "down" : "stopped", { isMuted: end === "muted" });
    await world.pass(100);
    world.setApp("photos", "up");
    await world.pass(100);
    expect(world.sent).toHaveLength(1);
  });

  test("is reported once and in time through two changes of the leader", async () => {
    const world = await start("photos");
    const sinceMs = world.clock.wallMs();
    world.setApp("photos", "down");
    await world.pass(50);
    world.cluster.elect("b");
    world.setApp("photos", "unknown");
    await world.pass(10);
    world.setApp("photos", "down", { sinceMs });
    expect(await world.pass(6)).toEqual([down]);
    world.cluster.elect("c");
    world.setApp("photos", "down", fault("proxy", "it answers 502"));
    expect(await world.pass(200)).toEqual([]);
  });

  test.for([
    { downSeconds: 10, upSeconds: 30, between: "up" },
    { downSeconds: 50, upSeconds: 30, between: "up" },
    { downSeconds: 20, upSeconds: 30, between: "failing" },
  ] as const)("that flaps with %j is reported once, in time", async ({ downSeconds, upSeconds, between }) => {
    const world = await start("photos");
    const brokenMs = world.clock.wallMs();
    // The backoff of a crash loop grows.
    for (const seconds of [...Array(8).fill(downSeconds), 160, 300]) {
      world.setApp("photos", "down");
      await world.pass(seconds);
      world.setApp("photos", between);
      await world.pass(upSeconds);
    }
    expect(world.sent).toMatchObject([{ title: "photos keeps failing: db exits with 1" }]);
    expect(world.sent[0]!.timeMs - brokenMs).toBeLessThan(110_000);
    world.setApp("photos", "up");
    expect(await world.pass(310)).toEqual([expect.stringMatching(/^photos answers again/)]);
  });

  test("that flaps slowly falls silent after its third fault, but not about another", async () => {
    const world = await start("photos");
    for (let round = 0; round < 6; round += 1) {
      world.setApp("photos", "down");
      await world.pass(70);
      world.setApp("photos", "up");
      await world.pass(100);
    }
    expect(world.sent).toHaveLength(5);
    world.setApp("photos", "down", fault("certificate", "its certificate has expired"));
    expect(await world.pass(70)).toEqual(["photos is down: its certificate has expired"]);
  });

  test("that restarts after a lost quorum adds nothing to its messages", async () => {
    const world = await start("photos");
    world.cluster.setQuorum(false);
    world.setApp("photos", "down");
    await world.pass(200);
    world.cluster.setQuorum(true);
    await world.pass(30);
    world.setApp("photos", "up");
    await world.pass(100);
    expect(world.sent.map(({ event }) => event)).toEqual(["quorum", "quorum"]);
  });
});

describe("one cause", () => {
  const noProxy = fault("proxy", "the proxy does not answer", "proxy");

  test("is one message and one recovery, though its apps are noticed a minute apart", async () => {
    const world = await start("blog", "photos", "wiki");
    world.setApp("blog", "down", noProxy);
    await world.pass(64);
    world.setApp("photos", "down", noProxy);
    await world.pass(30);
    world.setApp("wiki", "down", noProxy);
    await world.pass(146);
    world.setApp("blog", "up");
    await world.pass(56);
    for (const name of ["photos", "wiki"]) world.setApp(name, "up");
    await world.pass(200);
    expect(world.sent.map(({ title }) => title)).toEqual([
      "blog and photos are down: the proxy does not answer",
      "blog and photos answer again, after 4 min",
    ]);
  });

  test("is one message, though the excuse of one app ends later, and another misses the proxy's address", async () => {
    const world = await start("blog", "photos", "wiki");
    world.setApp("blog", "down", noProxy);
    world.setApp("photos", "down", {
      ...fault("address", "no machine holds it", "address/192.0.2.1"),
      planned: "an update",
    });
    world.setApp("wiki", "down", { planned: "an update" });
    expect(await world.pass(80)).toEqual(["blog and photos are down"]);
    world.setApp("photos", "down", noProxy);
    expect(await world.pass(200)).toEqual([]);
  });

  test("is one message, though one of its apps has not recovered from a flapping, which is not hidden later", async () => {
    const world = await start("blog", "photos");
    for (let round = 0; round < 3; round += 1) {
      world.setApp("photos", "down");
      await world.pass(70);
      world.setApp("photos", "up");
      await world.pass(100);
    }
    world.setApp("blog", "down", noProxy);
    await world.pass(6);
    world.setApp("photos", "down", noProxy);
    expect(await world.pass(120)).toEqual(["blog is down: the proxy does not answer"]);
    world.setApp("blog", "up");
    expect(await world.pass(70)).toContain("photos is down: the proxy does not answer");
  });

  test("does not give a short outage the length of a long one", async () => {
    const world = await start("blog", "photos");
    world.setApp("blog", "down", noProxy);
    await world.pass(60);
    world.setApp("photos", "down", noProxy);
    await world.pass(20);
    for (const name of ["blog", "photos"]) world.setApp(name, "up");
    expect(await world.pass(70)).toEqual([expect.stringContaining("answer again, after up to ")]);
  });

  test("does not hide an app that stays down when the others recover", async () => {
    const world = await start("blog", "photos");
    world.setApp("blog", "down", noProxy);
    await world.pass(80);
    world.setApp("photos", "down", noProxy);
    await world.pass(80);
    world.setApp("blog", "up");
    expect(await world.pass(70)).toContain("photos is down: the proxy does not answer");
  });

  test("of more apps than the journal holds sends no flood", async () => {
    const names = Array.from({ length: 600 }, (_, index) => `app-${index}`);
    const world = await start(...names);
    for (const name of names) world.setApp(name, "down", { sinceMs: 1, ...fault("pod", `${name} exits with 1`) });
    expect(await world.pass(12)).toEqual(["app-0, app-1, app-2 and 597 more are down"]);
  });

  test("adds no message about its health problem, also under a new leader, but another problem does", async () => {
    const world = await start("photos");
    const unreachable = (address: string) => ({
      subject: "address",
      message: `no node holds ${address} (no link). See: revoada address list`,
      failsHealth: true,
    });
    world.setApp("photos", "down", fault("address", "192.0.2.5 does not answer", "address/192.0.2.5"));
    world.b.otherProblems = [unreachable("192.0.2.5")];
    await world.pass(400);
    world.cluster.elect("c");
    await world.pass(400);
    expect(world.sent.map(({ event }) => event)).toEqual(["app"]);
    world.b.otherProblems.push(unreachable("192.0.2.50"));
    expect(await world.pass(360)).toEqual(["health problem: address"]);
  });
});

describe("a lost machine", () => {
  const onC = fault("volume", "its data is on c, which does not answer", "node/c");
  const pod = (name: string, facts: Partial<IncidentProgram> = {}): IncidentProgram => ({
    namespace: "default",
    name,
    pod: `${name}-1`,
    state: "waiting",
    reason: "s3cret from a log",
    ...facts,
  });
  const change = (world: World, facts: Partial<Incident>) => Object.assign(world.incidents[0]!, facts);

  test("is one message with what stays down and what has recovered, and one when it is back", async () => {
    const others = ["blog", "chat", "feed"];
    const all = [...others, "vault"];
    const world = await start(...all, "elsewhere");
    world.lose(world.c, { state: "repairing", needs: ["Start it"], programs: all.map((name) => pod(name)) });
    for (const name of all) world.setApp(name, "down", onC);
    await world.pass(20);
    change(world, { programs: [pod("vault"), ...others.map((name) => pod(name, { state: "answering" }))] });
    for (const name of others) world.setApp(name, "running");
    expect(await world.pass(30)).toEqual(["vault is down; c is lost, and the cluster needs you"]);
    expect(world.sent[0]?.lines).toEqual([
      "vault is down: its data is on c, which does not answer",
      "3 apps recovered: blog, chat and feed",
      "c lost at 2027-01-01 00:00:06 UTC",
      "Start it",
    ]);
    expect(await world.pass(230)).toEqual([]);
    world.boot(world.c);
    change(world, { state: "over", needs: undefined, programs: all.map((name) => pod(name, { state: "answering" })) });
    await world.pass(20);
    world.setApp("vault", "up");
    expect(await world.pass(200)).toEqual(["vault answers again, after 5 min; c is back"]);
  });

  test("whose pods are ready again is not called recovered while their app is down", async () => {
    const world = await start("photos");
    const programs = [{ face: "kubernetes", kind: "Deployment", namespace: "p", name: "x", pods: ["p/db-2"] }];
    const moved = { state: "answering", answeringMs: world.clock.wallMs(), lostWritesMs: 4_200 } as const;
    world.setApp("photos", "up", { programs, sinceMs: 1 });
    world.lose(world.c, { programs: [pod("db", { namespace: "p", replacement: "db-2", ...moved })] });
    await world.pass(10);
    world.setApp("photos", "down", { programs, ...fault("proxy", "it answers 502") });
    expect(await world.pass(200)).toEqual(["photos is down; c is lost"]);
    expect(world.sent[0]?.lines).toContain("photos lost up to 5 s of writes");
  });

  /** An incident that waits only for the app of a ready pod, as the recorder stores it. */
  const unanswered = (check: IncidentProgram["check"]): Partial<Incident> => ({
    state: "repairing",
    programs: [pod("photos", { check })],
  });
  const needs = ["An app does not answer, although its pods are ready. For the cause, run: revoada apps"];

  test.for([0, 100])("whose pod is ready after %i s and does not answer is one message", async (seconds) => {
    const world = await start("photos");
    world.lose(world.c, { state: "repairing", programs: [pod("photos")] });
    world.setApp("photos", "down", onC);
    await world.pass(seconds);
    change(world, unanswered("failed"));
    await world.pass(300);
    change(world, { needs });
    await world.pass(100);
    expect(world.sent.map(({ title }) => title)).toEqual([expect.stringMatching(/^photos is down; c is lost/)]);
    world.boot(world.c);
    expect(await world.pass(100)).toEqual(["photos is down; c is back"]);
  });

  test.for([true, false])("is not called recovered before its app has answered, muted: %s", async (isMuted) => {
    const world = await start("photos");
    world.setApp("photos", "up", { isMuted, sinceMs: 1 });
    world.lose(world.c, unanswered("pending"));
    expect(await world.pass(70)).toEqual(["c is lost"]);
    expect(JSON.stringify(world.sent)).not.toMatch(/recovered|fewer pods/);
  });

  test.for([
    { isMuted: true, titles: [] },
    { isMuted: false, titles: [down] },
  ])("that has rebooted is not called lost because an app stays down: %j", async ({ isMuted, titles }) => {
    const world = await start("photos");
    world.lose(world.c, { cause: "stopped", ...unanswered("failed") });
    world.boot(world.c);
    world.setApp("photos", "down", { isMuted });
    await world.pass(300);
    change(world, { needs });
    await world.pass(100);
    expect(world.sent.map(({ title }) => title)).toEqual(titles);
  });

  test("that is switched off is reported within three minutes of its app's stop", async () => {
    const world = await start("photos");
    const sinceMs = world.clock.wallMs();
    world.setApp("photos", "down", { ...onC, planned: "a restart of c" });
    await world.pass(30);
    world.lose(world.c, { cause: "stopped", state: "repairing", programs: [pod("photos")] });
    await world.pass(130);
    world.setApp("photos", "down", { ...onC, sinceMs });
    expect(await world.pass(16)).toEqual(["photos is down; c is lost, and the repair is under way"]);
    expect(await world.pass(200)).toEqual([]);
  });

  test("names no muted app, and quotes no reason of a pod", async () => {
    const world = await start("photos");
    world.setApp("photos", "down", { ...onC, isMuted: true });
    world.lose(world.c, { state: "repairing", programs: [pod("photos"), pod("stray")] });
    expect(await world.pass(100)).toEqual(["c is lost, and the repair is under way"]);
    expect(JSON.stringify(world.sent)).toContain("stray waiting");
    expect(JSON.stringify(world.sent)).not.toMatch(/photos|s3cret/);
  });

  test("has a message for an app that recovers later, while it still needs a person", async () => {
    const world = await start("photos");
    world.lose(world.c, { state: "repairing", needs: ["Start it"], programs: [pod("photos")] });
    world.setApp("photos", "down", onC);
    await world.pass(40);
    world.cluster.elect("b");
    expect(await world.pass(12)).toEqual(["photos is down; c is lost, and the cluster needs you"]);
    world.setApp("photos", "up");
    expect(await world.pass(70)).toEqual(["photos answers again, after 52 s"]);
  });

  test("that reboots sends nothing, and one message if it stays off", async () => {
    const world = await start("photos");
    const stop = (): void => {
      world.lose(world.c, { cause: "stopped", state: "repairing", programs: [pod("photos")] });
      world.setApp("photos", "down", onC);
    };
    stop();
    await world.pass(150);
    world.boot(world.c);
    change(world, { state: "over", programs: [] });
    world.setApp("photos", "up");
    expect(await world.pass(100)).toEqual([]);
    stop();
    expect(await world.pass(166)).toEqual([]);
    expect(await world.pass(10)).toEqual(["photos is down; c is lost, and the repair is under way"]);
    expect(await world.pass(200)).toEqual([]);
  });
});
