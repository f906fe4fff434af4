import { createServer, type AddressInfo, type Server } from "node:net";
import { once } from "node:events";
import { FabricError, type FacePlugin, type ServedFaceContext } from "@revoada/fabric";
import { virtualClock } from "@revoada/fabric/memory";
import { expect, onTestFinished, test, vi } from "vitest";
import { FaceHost } from "../src/faces/face-host.ts";
import { testServices } from "./thread/services.ts";

const missing: FacePlugin = { name: "missing", serve: () => Promise.reject(new Error("not installed")) };

function listening(listen = "127.0.0.1:0"): FacePlugin {
  const start = async () => {
    const server = createServer().listen(Number(listen.split(":")[1]), "127.0.0.1");
    await once(server, "listening");
    return Object.assign(server, { endpoints: [{ type: "tcp", url: `http://${listen}` } as const] });
  };
  return { name: "web", serve: async () => ({ manifest: { name: "web", api: "1" }, start }) };
}

async function host(plugins: readonly FacePlugin[]) {
  const clock = virtualClock();
  const serving: string[] = [];
  const onServing = (face: string) => void serving.push(face);
  const faces = FaceHost.start(plugins, testServices({ clock, onServing }));
  onTestFinished(() => faces[Symbol.asyncDispose]());
  return { faces, clock, serving };
}

test("a face whose port is in use is reported, and served once the port is free", async () => {
  const occupant = createServer().listen(0, "127.0.0.1");
  await once(occupant, "listening");
  const listen = `127.0.0.1:${(occupant.address() as AddressInfo).port}`;
  const { faces, clock, serving } = await host([listening(listen)]);
  await vi.waitFor(() => expect(faces.reports()[0]).toMatchObject({ state: "failed", endpoints: [] }), 15_000);
  expect(faces.reports()[0]?.error).toContain("EADDRINUSE");
  expect(faces.reports()[0]?.problem).toMatch(/^the face web is not served: .*EADDRINUSE.*Stop the program/);
  await new Promise((resolve) => occupant.close(resolve));
  clock.advance(1000);
  await vi.waitFor(
    () => expect(faces.reports()[0]).toMatchObject({ state: "serving", endpoints: [`http://${listen}`] }),
    15_000,
  );
  expect(serving).toEqual(["web"]);
  expect(faces.reports()[0]).not.toHaveProperty("problem");
});

test("a face that waits for the cluster to form is starting, and is soon tried again however long that takes", async () => {
  let error = new FabricError("CATALOG_READ_ONLY", "still forming");
  const { faces, clock } = await host([{ name: "web", serve: () => Promise.reject(error) }]);
  expect(await faces.awaitStart("web")).toMatchObject({ state: "starting", error: "still forming" });
  for (let attempt = 0; attempt < 8; attempt++) {
    error = new FabricError(attempt < 7 ? "CATALOG_READ_ONLY" : "CATALOG_INTERNAL", `attempt ${attempt}`);
    clock.advance(4_000);
    await vi.waitFor(() => expect(faces.reports()[0]?.error).toBe(`attempt ${attempt}`), 15_000);
  }
  expect(faces.reports()[0]?.state).toBe("failed");
});

test.for(["RAFT_NO_QUORUM", "RAFT_OUTCOME_UNKNOWN", "ACCESS_NOT_HELD"])(
  "a face whose start fails with %s is still starting",
  async (code) => {
    const { faces } = await host([{ name: "web", serve: () => Promise.reject(new FabricError(code, "later")) }]);
    expect(await faces.awaitStart("web")).toMatchObject({ state: "starting", error: "later" });
  },
);

test("awaitStart does not report that the cluster is forming once it has formed", async () => {
  let serve: FacePlugin["serve"] = () => Promise.reject(new FabricError("CATALOG_READ_ONLY", "still forming"));
  const { faces } = await host([{ name: "web", serve: () => serve!() }]);
  expect(await faces.awaitStart("web")).toMatchObject({ state: "starting", error: "still forming" });
  serve = listening().serve;
  expect(await faces.awaitStart("web")).toMatchObject({ state: "serving" });
});

test("awaitStart reports the outcome of a face's first start, and nothing for other names", async () => {
  const { faces } = await host([missing, listening()]);
  const names = ["missing", "web", "other"];
  const reports = await Promise.all(names.map((name) => faces.awaitStart(name)));
  expect(reports.map((report) => report?.state)).toEqual(["failed", "serving", undefined]);
});

test("awaitStart gives up on a face that is still starting after ten seconds", async () => {
  const { faces, clock } = await host([listening()]);
  const report = faces.awaitStart("web");
  clock.advance(10_000);
  expect(await report).toMatchObject({ state: "starting" });
});

const manifest = { name: "web", api: "1" };

test.for<[unknown, string]>([
  [undefined, "the result of `serve`: expected { manifest: { name, api }, start(context) }, got undefined"],
  [{ name: "web", start() {} }, "got an object with `name`, `start`"],
  [{ manifest: { name: "Web" }, start() {} }, '`manifest.name`: expected 1 to 63 of a-z, 0-9, . and -, got "Web"'],
  [{ manifest, start() {} }, "the result of `start`: expected { endpoints, [Symbol.asyncDispose] }, got undefined"],
  [{ manifest, start: () => ({ endpoints: ["http://a"] }) }, 'or { type: "unix", path }, got "http://a"'],
])("a face of the wrong shape is told what was expected: %#", async ([face, text]) => {
  const { faces } = await host([{ name: "web", serve: async () => face as never }]);
  expect(await faces.awaitStart("web")).toMatchObject({ state: "failed", error: expect.stringContaining(text) });
});

test("the first cause stays in the report of a face until it is served", async () => {
  let message = "no lamps";
  const { faces, clock } = await host([{ name: "web", serve: () => Promise.reject(new Error(message)) }]);
  await faces.awaitStart("web");
  message = "already initialised";
  await clock.advanceAsync(500);
  await expect.poll(() => faces.reports()[0]?.error).toBe("no lamps; since then: already initialised");
});

test("a server that a failed start has left open does not block the next start", async () => {
  let listen = "127.0.0.1:0";
  const start = async (context: ServedFaceContext) => {
    const started = await (await listening(listen).serve!()).start(context);
    if (!listen.endsWith(":0")) return started;
    listen = `127.0.0.1:${((started as unknown as Server).address() as AddressInfo).port}`;
    throw new Error("no lamps yet");
  };
  const { faces, clock } = await host([{ name: "web", serve: async () => ({ manifest, start }) }]);
  expect(await faces.awaitStart("web")).toMatchObject({ error: "no lamps yet" });
  await clock.advanceAsync(500);
  await expect.poll(() => faces.reports()[0]?.state).toBe("serving");
});
