import { execFileSync } from "node:child_process";
import { cpSync, readdirSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import type { NodeRecord } from "@revoada/fabric";
import { realTime, servedFaceContract } from "@revoada/fabric/contract/served-face";
import { servedFace } from "@revoada/face-ui";
import { expect, test } from "vitest";
import { anna, TestPage } from "./support.ts";

const cases = servedFaceContract(async () => {
  const { context } = new TestPage();
  return {
    context,
    time: realTime(context.clock),
    create: (endpoint) => servedFace({ listen: endpoint?.type === "tcp" ? new URL(endpoint.url).host : "127.0.0.1:0" }),
    askAnonymously: (endpoint) =>
      fetch(`${(endpoint as { url: string }).url}/api/cluster`).then(
        ({ status }) => (status === 401 ? "refused" : "answered"),
        () => "silent",
      ),
    [Symbol.asyncDispose]: async () => undefined,
  };
});
for (const { name, run } of cases) test(name, run);

test("the page and all that it refers to come from the node, and are under 200 kB compressed", async () => {
  const { url } = await new TestPage().start();
  const index = await fetch(url);
  expect(index.headers.get("content-security-policy")).toMatch(/^default-src 'none'(?!.*unsafe)/);
  const paths = (await index.text()).match(/(?<=(?:href|src)=")[^"]+/g) ?? [];
  expect(paths).toContain("main.js");
  let bytes = 0;
  for (const path of ["", ...paths]) {
    const file = await fetch(`${url}/${path}`);
    expect([file.status, file.headers.get("content-encoding")]).toEqual([200, "gzip"]);
    bytes += gzipSync(await file.text()).length;
  }
  expect(bytes).toBeLessThan(200_000);
});

test("a bundle that is made below node_modules has the licences of its libraries", () => {
  const own = join(import.meta.dirname, "..");
  const copy = join(new TestPage().root, "node_modules/installed");
  for (const name of ["build", "page"]) cpSync(join(own, name), join(copy, name), { recursive: true });
  symlinkSync(join(own, "node_modules"), join(copy, "node_modules"));
  const cwd = join(copy, "build");
  const files: unknown = JSON.parse(execFileSync(process.execPath, readdirSync(cwd), { cwd, encoding: "utf8" }));
  expect(files).toMatchObject({ "licenses.txt": expect.stringContaining("preact") });
});

test.for([
  [{ listen: "192.0.2.1:7480", tls: "off" }, "not a loopback address"],
  [{ listen: "7480" }, "host:port"],
  [{ tls: "maybe" }, "on or off"],
  [{ names: "page.example.org" }, "without tls"],
  [{ tls: true, names: "a b" }, "DNS names"],
  [{ port: 1 }, "port"],
] as const)("the settings %j are refused", ([settings, message]) => {
  expect(() => servedFace(settings)).toThrow(message);
});

test("a node with a worker token does not serve the page", async () => {
  const { context } = new TestPage();
  const formation = {
    ...context.nodes.formation(),
    nodes: new Map([[context.node.id, { limitedTo: "worker" } as NodeRecord]]),
  };
  const page = new TestPage({ nodes: { ...context.nodes, formation: () => formation } });
  await expect(page.start()).rejects.toMatchObject({ code: "CLUSTER_NODE_RESTRICTED" });
  await expect(page.code()).rejects.toMatchObject({ code: "UI_NOT_SERVED" });
});

test("a node that reaches no replica shows the machines to an administrator alone, and names what it lacks", async () => {
  const objects = { ...new TestPage().context.objects, list: () => Promise.reject(new Error("no replica answers")) };
  const page = await new TestPage({ objects }).start();
  page.hasQuorum = false;
  expect(await page.tables()).toMatchObject({
    machines: [{ name: "node-1" }],
    summary: [{ unread: ["programs", "certificates"] }],
  });
  expect(await page.tables(anna)).toMatchObject({ machines: [] });
});

test("the cluster is followed only while somebody looks", async () => {
  const { nodes, clock } = new TestPage().context;
  let followers = 0;
  const onChange = (): (() => void) => {
    followers += 1;
    return () => (followers -= 1);
  };
  const schedule: typeof clock.schedule = (ms, callback) => clock.schedule(ms > 10_000 ? 0 : ms, callback);
  const page = await new TestPage({ nodes: { ...nodes, onChange }, clock: { ...clock, schedule } }).start();
  const session = await page.logIn();
  expect(followers).toBe(0);
  const streams = [await page.ask("cluster", session), await page.ask("cluster", session)];
  expect(followers).toBe(1);
  for (const { body } of streams) await body?.cancel();
  await expect.poll(() => followers).toBe(0);
});
