import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { AgentFrame, RunIsolation, RunMount, RunSpec } from "@revoada/fabric";
import { isMemoryMount, removeTree } from "@revoada/utils/runtime";
import type { ProcessRuntime } from "@revoada/workload/agent";
import { afterAll, beforeEach, describe, expect, test } from "vitest";
import { unenforcedOnNode } from "../src/agent/processes/isolator.ts";
import { idOfNamespace, isRoot, SharedRuntime, shell } from "./support/process-fixture.ts";

const pod = { id: "isolated", namespace: "default", name: "isolated", ports: [], hostNetwork: false };
const isCapable = (await unenforcedOnNode()).length === 0;
const shared = new SharedRuntime();
let runtime: ProcessRuntime;
let base: string;

afterAll(() => shared[Symbol.asyncDispose]());
beforeEach(async () => {
  const fixture = await shared.fixture();
  runtime = fixture.runtime;
  await runtime.prepare(pod);
  base = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), "revoada-isolation-")));
  fs.chmodSync(base, 0o777);
  return async () => {
    await runtime.remove(pod.id);
    await removeTree(base);
  };
});

function directory(name: string, mode = 0o777) {
  fs.mkdirSync(join(base, name), { recursive: true });
  fs.chmodSync(join(base, name), mode);
  return join(base, name);
}

const volumeAt = (path: string): RunMount => ({ source: directory("volume"), path, readOnly: false, isOfHost: false });

async function textOf(frames: AsyncIterable<AgentFrame>) {
  let text = "";
  for await (const { channel, bytes } of frames) if (channel.startsWith("std")) text += Buffer.from(bytes).toString();
  return text.trim();
}

function start(script: string, isolation: RunIsolation, spec: Partial<RunSpec> = {}) {
  return runtime.start(pod.id, { ...shell("main", script), process: { isolation }, ...spec });
}

async function output(script: string, isolation: RunIsolation, spec: Partial<RunSpec> = {}) {
  await start(script, isolation, spec);
  return textOf(runtime.logs(pod.id, "main", { follow: true }, AbortSignal.timeout(15_000)));
}

const writable = (...paths: string[]) =>
  `for path in ${paths.join(" ")}; do touch $path/new 2>/dev/null && printf 'yes ' || printf 'no '; done`;
const privileges =
  "grep -E '^(Cap(Inh|Eff|Bnd|Amb)|NoNewPrivs):' /proc/self/status | cut -f2 | sed 's/^0*\\(.\\)/\\1/' | xargs";
const server = { boundingCapabilities: ["KILL", "NET_BIND_SERVICE"], ambientCapabilities: ["NET_BIND_SERVICE"] };

describe.skipIf(process.platform !== "linux")("on any node", () => {
  test("a program that may not gain privileges has no_new_privs", async () => {
    expect(await output("grep NoNewPrivs /proc/self/status", { noNewPrivileges: true })).toBe("NoNewPrivs:\t1");
  });

  test("dropped capabilities are either dropped or named", async () => {
    const bounding = await output("grep CapBnd /proc/self/status", { boundingCapabilities: [] });
    const notes = (await runtime.pods())[0]?.runs[0]?.notes.join();
    expect(notes?.includes("dropped capabilities")).toBe(!/\t0+$/.test(bounding));
  });
});

describe.skipIf(!isRoot || !isCapable)("on a node that runs as root", () => {
  test.for([
    ["no volume", undefined, "0"],
    ["a volume in a new directory", "/revoada-test", "0"],
    ["a volume over the host's files", "/mnt", "1"],
  ] as const)("a program with %s has exactly its capabilities", async ([, path, noNewPrivileges]) => {
    const mounts = path === undefined ? [] : [volumeAt(path)];
    expect(await output(`${privileges}; id -u`, server, { mounts })).toBe(
      `400 400 420 400 ${noNewPrivileges}\n${idOfNamespace(pod)}`,
    );
  });

  test("exec has the restrictions of its program", async () => {
    await start("exec sleep 60", { ...server, paths: [{ path: base, access: "read-only" }] });
    const command = ["sh", "-c", `${privileges}; ${writable(base)}`];
    await using stream = await runtime.exec(pod.id, "main", { command, stdin: false, tty: false });
    expect(await textOf(stream.receive())).toBe("400 400 420 400 1\nno");
  });

  test("capabilities that lead to root are not granted, which the next daemon still says", async () => {
    const isolation = { ambientCapabilities: ["SETUID", "NET_BIND_SERVICE", "DAC_OVERRIDE"], switchesUser: true };
    expect(await output("grep CapEff /proc/self/status; id -u", isolation)).toBe(
      `CapEff:\t0000000000000400\n${idOfNamespace(pod)}`,
    );
    runtime = await shared.open();
    expect((await runtime.pods())[0]?.runs[0]?.notes).toContain(
      "not granted, because programs may not act as root on this node: CAP_SETUID, CAP_DAC_OVERRIDE",
    );
  });

  test("a read-only root covers mounts below it, but neither exceptions nor volumes", async () => {
    const memory = directory("memory");
    await runtime.mountMemory?.(memory, { sizeBytes: 4096 });
    const paths = [
      { path: "/", access: "read-only" },
      { path: directory("open"), access: "writable" },
      { path: directory("open/closed"), access: "read-only" },
    ] as const;
    const script = `${writable("/tmp", base, memory, `${base}/open`, `${base}/open/closed`, "/revoada-test")}
      grep ' ${memory} ' /proc/self/mountinfo | tail -n 1 | cut -d ' ' -f 6`;
    expect(await output(script, { paths }, { mounts: [volumeAt("/revoada-test")] })).toBe(
      "no no no yes no yes ro,nosuid,nodev,relatime",
    );
    fs.writeFileSync(join(memory, "from-the-host"), "");
  });

  test("hidden, empty and private paths show nothing of the host", async () => {
    for (const name of ["hidden", "empty", "private"]) fs.writeFileSync(join(directory(name), "old"), "");
    fs.writeFileSync(join(base, "file"), "secret");
    const paths = [
      ...(["hidden", "empty", "private"] as const).map((access) => ({ path: join(base, access), access })),
      { path: join(base, "file"), access: "hidden" } as const,
    ];
    const script = `cd ${base}; ${writable("empty", "private")}; { ls hidden || ls empty && cat file || ls private; } 2>/dev/null`;
    expect(await output(script, { paths })).toBe("no yes new");
    expect(fs.readdirSync(join(base, "private"))).toEqual(["old"]);
  });

  test("an exception in a hidden directory is created for the user, and reaches no further than the user does", async () => {
    const create = { type: "directory", mode: 0o750 } as const;
    directory("people/closed", 0o700);
    const paths = [
      { path: directory("people"), access: "hidden" },
      { path: `${base}/people/%U/state`, access: "writable", create },
      { path: directory("people/closed/open"), access: "writable" },
    ] as const;
    const uid = idOfNamespace(pod);
    expect(await output(writable(`${base}/people/${uid}/state`, `${base}/people/closed/open`), { paths })).toBe(
      "yes no",
    );
    expect(fs.statSync(`${base}/people/${uid}/state`)).toMatchObject({ uid, mode: 0o40750 });
    expect(fs.readdirSync(`${base}/people/${uid}/state`)).toEqual(["new"]);
  });

  test("setuid programs gain nothing once files that they may trust are replaced", async () => {
    const paths = [{ path: directory("etc"), access: "private" } as const];
    expect(await output("grep NoNewPrivs /proc/self/status", { paths })).toBe("NoNewPrivs:\t1");
  });

  test("a missing path fails the start unless it is optional", async () => {
    const rule = { path: `${base}/missing`, access: "read-only" } as const;
    await expect(start("true", { paths: [rule] })).rejects.toThrow(`failed to make ${rule.path} read-only`);
    expect(await output("echo started", { paths: [{ ...rule, isOptional: true }] })).toBe("started");
  });

  test("removing a directory unmounts the memory below it", async () => {
    const memory = directory("pod/with space");
    await runtime.mountMemory?.(memory, { sizeBytes: 4096 });
    expect(isMemoryMount(memory)).toBe(true);
    await removeTree(join(base, "pod"));
    expect(fs.readFileSync("/proc/self/mountinfo", "utf8")).not.toContain(base);
  });
});
