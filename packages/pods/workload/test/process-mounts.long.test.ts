import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { setImmediate } from "node:timers/promises";
import type { AgentFrame, RunMount, RunSpec } from "@revoada/fabric";
import type { ProcessRuntime } from "@revoada/workload/agent";
import { afterAll, beforeEach, describe, expect, test } from "vitest";
import { launch } from "../src/supervisor/launch.ts";
import { idOfNamespace, isRoot, SharedRuntime, shell } from "./support/process-fixture.ts";

const pod = { id: "mounts", namespace: "default", name: "mounts", ports: [], hostNetwork: false };
const shared = new SharedRuntime();
let runtime: ProcessRuntime;
let base: string;

afterAll(() => shared[Symbol.asyncDispose]());
beforeEach(async () => {
  const fixture = await shared.fixture();
  runtime = fixture.runtime;
  await runtime.prepare(pod);
  base = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), "revoada-mounts-")));
  fs.chmodSync(base, 0o755);
  return async () => {
    await fixture[Symbol.asyncDispose]();
    fs.rmSync(base, { recursive: true });
  };
});

function directory(name: string, mode = 0o777) {
  fs.mkdirSync(join(base, name), { recursive: true });
  fs.chmodSync(join(base, name), mode);
  return join(base, name);
}

function file(name: string, text: string) {
  if (name.includes("/")) directory(dirname(name));
  fs.writeFileSync(join(base, name), text);
  fs.chmodSync(join(base, name), 0o755);
  return join(base, name);
}

function mount(source: string, path: string, options: Partial<RunMount> = {}): RunMount {
  return { source, path, readOnly: false, isOfHost: false, ...options };
}

async function textOf(frames: AsyncIterable<AgentFrame>) {
  let text = "";
  for await (const { channel, bytes } of frames) if (channel.startsWith("std")) text += Buffer.from(bytes).toString();
  return text.trim();
}

async function output(script: string, mounts: readonly RunMount[], spec: Partial<RunSpec> = {}) {
  await runtime.start(pod.id, { ...shell("main", script), mounts, ...spec });
  return textOf(runtime.logs(pod.id, "main", { follow: true }, AbortSignal.timeout(15_000)));
}

async function execOutput(script: string, mounts: readonly RunMount[]) {
  await runtime.start(pod.id, { ...shell("main", "exec sleep 60"), mounts });
  await using stream = await runtime.exec(pod.id, "main", { command: ["sh", "-c", script], stdin: false, tty: false });
  return await textOf(stream.receive());
}

test("a command is refused until the program has its volumes, and never writes to the host", async () => {
  const claim = directory("claim");
  const mountPoint = directory("data");
  const start = { isOver: false };
  const started = runtime
    .start(pod.id, { ...shell("main", "exec sleep 60"), mounts: [mount(claim, mountPoint, { isExternal: true })] })
    .finally(() => (start.isOver = true));
  const write = async () => {
    const command = ["touch", join(mountPoint, "row")];
    await using stream = await runtime.exec(pod.id, "main", { command, stdin: false, tty: false });
    await textOf(stream.receive());
  };
  while (!start.isOver) {
    await write().catch((error) => expect(error).toMatchObject({ code: "RUNTIME_NOT_RUNNING" }));
    await setImmediate();
  }
  await started;
  await write();
  expect([fs.readdirSync(claim), fs.readdirSync(mountPoint)]).toEqual([["row"], []]);
});

test("writes reach the volume when its new mount point is beside the data directory", async () => {
  const claim = directory("lib/revoada/claim");
  await output(`echo kept > ${base}/lib/app/data`, [mount(claim, `${base}/lib/app`)]);
  expect(fs.readFileSync(join(claim, "data"), "utf8")).toBe("kept\n");
  expect(fs.readdirSync(join(base, "lib"))).toEqual(["revoada"]);
});

test("a volume that covers the data directory does not hide other volumes", async () => {
  const mounts = [mount(directory("scratch"), base), mount(file("key", "value"), `${base}/deep/copy`)];
  expect(await output(`cat ${base}/deep/copy`, mounts)).toBe("value");
});

test("writes to a host directory beside a new mount point reach the host", async () => {
  const logs = directory("logs");
  await output(`echo kept > ${logs}/line`, [mount(directory("volume"), `${base}/new`)]);
  expect(fs.readdirSync(logs)).toEqual(["line"]);
});

test("a new file beside a new mount point is refused, since it would not last", async () => {
  const script = `touch ${base}/app/rows 2>&1 || true`;
  directory("app");
  expect(await output(script, [mount(directory("volume"), `${base}/app/new`)])).toMatch(/Read-only file system/);
});

test("a new mount point does not hide the file systems that are mounted beside it", async () => {
  const text = await output("stat -f -c %T /dev/pts; echo > /dev/null", [mount(directory("v"), "/dev/revoada-test")]);
  expect(text).toBe("devpts");
});

test("hundreds of files, a link and a pipe beside a new mount point stay the same files", async () => {
  for (let index = 0; index < 300; index += 1) file(`many/${index}`, "");
  fs.symlinkSync("0", join(base, "many/link"));
  spawnSync("mkfifo", [join(base, "many/pipe")]);
  const script = `stat -L -c '%n %d %i' ${base}/many/*`;
  const expected = spawnSync("/bin/sh", ["-c", script], { encoding: "utf8", env: {} }).stdout.trim();
  expect(await output(script, [mount(directory("v"), `${base}/many/.new`)])).toBe(expected);
});

test.each(["a,b", "a:b", "a b", "a'b", "a\\b", "a\nb", "#a"])("a mount point is created in %j", async (name) => {
  file(`${name}/${name}/old`, "old ");
  const mounts = [mount(file("key", "new"), join(base, name, "key"))];
  expect(
    await output('cat "$NAME/$NAME/old" "$NAME/key"', mounts, { workingDirectory: base, environment: { NAME: name } }),
  ).toBe("old new");
});

test("a volume is mounted inside a read-only one, which stays read-only", async () => {
  const mounts = [
    mount(file("key", "value"), "/mnt/certs/key"),
    mount(directory("config"), "/mnt", { readOnly: true }),
  ];
  expect(await output("touch /mnt/new 2>/dev/null || cat /mnt/certs/key", mounts)).toBe("value");
});

test("a mount point follows a link that stays in its volume", async () => {
  file("config/..data/key", "old");
  fs.symlinkSync("..data/key", join(base, "config/key"));
  const mounts = [mount(directory("config"), "/mnt"), mount(file("key", "new"), "/mnt/key")];
  expect(await output("cat /mnt/key", mounts)).toBe("new");
});

test.each(["link/new", "dangling"])("the mount point %s, which leads out of its volume, is refused", async (path) => {
  const volume = directory("volume");
  const outside = directory("outside", 0o755);
  fs.symlinkSync(outside, join(volume, "link"));
  fs.symlinkSync(join(outside, "new"), join(volume, "dangling"));
  const started = output("true", [mount(volume, "/mnt"), mount(file("key", ""), `/mnt/${path}`)]);
  await expect(started).rejects.toThrow(/symbolic link/);
  expect(fs.readdirSync(outside)).toEqual([]);
});

test("a source that leads out of its volume is refused", async () => {
  const within = directory("volume");
  fs.symlinkSync(directory("outside"), join(within, "part"));
  await expect(output("true", [mount(join(within, "part"), "/mnt", { within })])).rejects.toThrow(/leads out of/);
});

test("a source whose parent becomes a link during the start is refused", async () => {
  file("outside/key", "private");
  const mounts = [mount(file("part/key", ""), "/revoada-test-key")];
  const command = {
    file: "/bin/true",
    args: [],
    environment: {},
    workingDirectory: "/",
    mounts,
    scratch: directory("scratch"),
  };
  const { entered } = launch(command, { group: undefined, stdin: false });
  fs.renameSync(join(base, "part"), join(base, "moved"));
  fs.symlinkSync("outside", join(base, "part"));
  await expect(entered).rejects.toThrow(/part is a symbolic link/);
});

test("a file cannot be mounted on a directory, and the error names the mount point", async () => {
  await expect(output("true", [mount(file("key", ""), "/mnt")])).rejects.toThrow(
    "failed to mount a volume at /mnt: it is a directory, but the volume is a file",
  );
});

test("a program with volumes may create user namespaces wherever one without may", async () => {
  const { status } = spawnSync("unshare", ["--user", "true"], isRoot ? { uid: 65_534, gid: 65_534 } : {});
  expect(await output("unshare --user true 2>/dev/null; echo $?", [mount(directory("v"), "/mnt")])).toBe(
    String(status),
  );
});

describe.skipIf(!isRoot)("[needs root]", () => {
  test.each([output, execOutput])("no setup tool is taken from a volume (%#)", async (run) => {
    for (const name of ["setpriv", "mount", "chroot", "nsenter"])
      file(`tools/${name}`, `#!/bin/sh\necho ${name} ran as $(id -u)\nPATH=/usr/bin exec ${name} "$@"\n`);
    expect(await run("id -u", [mount(directory("tools"), "/usr/sbin", { readOnly: true })])).toBe(
      String(idOfNamespace(pod)),
    );
  });

  test("a program with volumes has its user and groups, and no capabilities", async () => {
    const user = { uid: 2000, gid: 2001, groups: [2002] };
    const text = await output(
      "echo $(grep -E '^(Uid|Gid|Groups|CapPrm)' /proc/self/status)",
      [mount(directory("v"), "/mnt")],
      { user },
    );
    expect(text).toBe("Uid: 2000 2000 2000 2000 Gid: 2001 2001 2001 2001 Groups: 2002 CapPrm: 0000000000000000");
  });

  const flag = "grep NoNewPrivs /proc/self/status";

  test.each(["/mnt", "/etc/revoada-test"])("a volume at %s disables setuid programs", async (path) => {
    expect(await output(flag, [mount(directory("v"), path)])).toBe("NoNewPrivs:\t1");
  });

  test("a volume in a new top-level directory leaves setuid programs enabled", async () => {
    const inherited = /NoNewPrivs:.*/.exec(fs.readFileSync("/proc/self/status", "utf8"))?.[0];
    expect(await output(flag, [mount(directory("v"), "/revoada-test/a")])).toBe(inherited);
  });

  test.each([false, true])("a volume's setuid and device files give nothing (read-only: %s)", async (readOnly) => {
    const volume = directory("v");
    const script = 'install -m 6755 "$(command -v id)" id; mknod -m 666 zero c 1 5';
    expect(spawnSync("sh", ["-ec", script], { cwd: volume }).status).toBe(0);
    const text = await output(
      "cd /revoada-test; ./id -u; ./id -g; head -c 1 zero 2>&1",
      [mount(volume, "/revoada-test", { readOnly })],
      { user: { uid: 2000, gid: 2001, groups: [] } },
    );
    expect(text).toMatch(/^2000\n2001\n.*Permission denied$/);
  });

  test("exec disables setuid programs, because the program may have changed its mounts", async () => {
    expect(await execOutput(flag, [mount(directory("v"), "/revoada-test")])).toBe("NoNewPrivs:\t1");
  });

  test("no mount point is created in a host directory that the user cannot write to", async () => {
    const host = directory("host", 0o755);
    const mounts = [mount(host, "/mnt", { isOfHost: true }), mount(file("key", ""), "/mnt/new")];
    await expect(output("true", mounts)).rejects.toThrow(/create it on the node/);
    expect(fs.readdirSync(host)).toEqual([]);
  });

  test("mount points in a host directory of the user belong to the user", async () => {
    const host = directory("host", 0o755);
    fs.chownSync(host, 65_534, 65_534);
    const mounts = [mount(host, "/mnt", { isOfHost: true }), mount(file("key", "value"), "/mnt/new/key")];
    expect(await output("cat /mnt/new/key", mounts)).toBe("value");
    expect(fs.statSync(join(host, "new/key"))).toMatchObject({ uid: 65_534, size: 0 });
  });

  test("a new mount point does not open a private host directory", async () => {
    file("private/key", "secret");
    const mounts = [mount(directory("v"), join(directory("private", 0o700), "new"))];
    expect(await output(`cat ${base}/private/key`, mounts)).toMatch(/Permission denied/);
  });

  test("a host path is refused if it links to a directory that the user cannot reach", async () => {
    fs.symlinkSync(directory("private/inner"), join(base, "link"));
    directory("private", 0o700);
    await expect(output("true", [mount(join(base, "link"), "/mnt", { isOfHost: true })])).rejects.toThrow(
      /permission denied/,
    );
  });
});
