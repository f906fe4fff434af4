import { randomBytes } from "node:crypto";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setImmediate as nextTurn } from "node:timers/promises";
import { contentHash } from "@revoada/content-p2p";
import { afterAll, beforeAll, expect, test } from "vitest";
import { desk, type Desk } from "../desk.ts";

const releases: (() => void | Promise<void>)[] = [];
const bytes = randomBytes(1_500_000);
let node: Desk;

beforeAll(async () => {
  node = await desk({ registry: ["127.0.0.1:0"], contentQuota: 4_000_000 }, (undo) => releases.unshift(undo));
  writeFileSync(join(node.folder, "model.bin"), bytes);
  writeFileSync(join(node.folder, "huge.bin"), Buffer.alloc(8_000_000));
}, 60_000);

afterAll(async () => {
  for (const release of releases) await release();
});

const out = async (line: string) => (await node.run(line)).out;

test("an added file is found by name and hash prefix, survives gc, and is gone after rm", async () => {
  const hash = await contentHash([bytes]);
  expect(await node.run("content add model.bin")).toEqual({ code: 0, out: `${hash}\n`, err: "" });
  expect(await out("content gc --all")).toBe("deleted 0 blobs, 0 B\n");
  expect(await out(`content get ${hash.slice(0, 12)} copy.bin`)).toBe("1.4 MiB saved to copy.bin\n");
  expect(readFileSync(join(node.folder, "copy.bin")).equals(bytes)).toBe(true);
  await node.run("content pin model.bin");
  expect(await out("content ls")).toMatch(/model.bin +1.4 MiB +complete, pinned/);
  await node.run("content unpin model.bin");
  expect(JSON.parse(await out("content stat model.bin --verify -o json"))).toMatchObject({
    hash,
    copies: 1,
    pinned: false,
  });
  expect(await out("content providers model.bin")).toMatch(/default +complete\n$/);
  expect(await out("content rm model.bin --yes")).toBe("removed model.bin\n");
  expect(await out("content ls --all")).toBe("no content\n");
});

test("standard input and output carry a blob, and gc spares its recently replaced version", async () => {
  for (const text of ["old", ""]) {
    await node.run("content add - --name note", { stdin: [Buffer.from(text)] });
    expect(await node.run("content get note")).toEqual({ code: 0, out: text, err: "" });
  }
  await node.run("content rm note --yes");
  expect([await out("content gc"), await out("content gc --all")]).toEqual([
    "deleted 0 blobs, 0 B\n",
    "deleted 1 blob, 3 B\n",
  ]);
});

test("get writes no chunk until standard output has taken the previous one", async () => {
  await node.run("content add model.bin");
  const steps: string[] = [];
  await node.run("content get model.bin", {
    onOutput: () => steps.push("write"),
    flushed: () => nextTurn().then(() => void steps.push("taken")),
  });
  await node.run("content rm model.bin --yes");
  expect(steps.join(" ")).toMatch(/^write taken( write taken)+$/);
});

test("a terminal gets a progress bar that is cleared at the end", async () => {
  const { err } = await node.run("content add model.bin", { isTerminal: true });
  await node.run("content rm model.bin --yes");
  expect(err).toMatch(/\[=+ +\] 512.0 KiB \/ 1.4 MiB/);
  expect(err.endsWith("\r\u001b[K")).toBe(true);
});

test.for<[string, number, string]>([
  ["content add missing.bin", 2, "missing.bin"],
  ["content add data", 2, "data"],
  ["content add huge.bin", 1, "quota of 4000000"],
  [`content add model.bin --hash ${"0".repeat(64)}`, 1, "CONTENT_HASH_MISMATCH"],
  ["content add model.bin --hash abc", 2, "64 lower-case hex"],
  [`content get ${"0".repeat(64)} never.bin`, 4, "no reachable node"],
  ["content pin unknown", 4, 'name or hash "unknown"'],
  ["image import model.bin", 2, "not a tar file"],
  ["image import model.bin --name App", 2, "invalid repository name"],
  ["image rm nginx", 4, "no image docker.io/library/nginx:latest"],
])("%s exits with %i and stores nothing", async ([line, code, cause]) => {
  expect(await node.run(line)).toEqual({ code, out: "", err: expect.stringContaining(cause) });
  expect([await out("content ls --all"), existsSync(join(node.folder, "never.bin"))]).toEqual(["no content\n", false]);
});

test("the registry accepts a push only with a push token of the cluster", async () => {
  const url = (await out("image registry")).trim();
  const push = async (token: string) =>
    (
      await fetch(`${url}/v2/app/blobs/uploads/`, {
        method: "POST",
        headers: { authorization: `Basic ${btoa(`me:${token}`)}` },
      })
    ).status;
  const tokens = ["", "wrong", await out("image token --pull-only"), await out("image token")];
  expect(await Promise.all(tokens.map(push))).toEqual([401, 401, 403, 202]);
});
