import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { buildImage, CriClient, testImage } from "@revoada/harness/machines";
import {
  ExecSessions,
  readIfPresent,
  stageMounts,
  unifiedGroupOf,
  unstageMounts,
} from "@revoada/runtime-cri/internal/testing";
import { askWitness } from "@revoada/utils/runtime";
import { podRuntimeContract } from "@revoada/fabric/contract/pod-runtime";
import { Fixture, pod, textOf } from "./fixture.ts";
import { startRegistry } from "./registry.ts";

const stubborn = "trap '' TERM; sleep 3601 & wait";
const inSeconds = (seconds: number) => process.hrtime.bigint() + BigInt(seconds * 1e9);

function freezeContainerd(): Disposable {
  const pid = Number(readFileSync("/run/containerd.pid", "utf8"));
  assert.ok(pid > 1);
  process.kill(pid, "SIGSTOP");
  return { [Symbol.dispose]: () => void process.kill(pid, "SIGCONT") };
}

/** A volume with the file `part/key`. `swap` replaces `part` with a link to a directory outside it. */
function volumeOn({ machine }: Fixture) {
  const base = mkdtempSync(join(machine.directory, "volume-"));
  const within = join(base, "volume");
  const source = join(base, "volume/part");
  mkdirSync(source, { recursive: true });
  writeFileSync(join(source, "key"), "inside\n");
  writeFileSync(join(base, "key"), "outside\n");
  const swap = () => {
    renameSync(source, `${source}.old`);
    symlinkSync(base, source);
  };
  return { mount: { source, within, path: "/data", readOnly: false, isOfHost: false }, swap };
}

/** Starts a singleton whose two processes write whenever they run, and ends the session while the node is gone. Resolves once they are frozen. */
async function startPaused(fixture: Fixture, limitMs: number) {
  const { runtime, time, machine } = fixture;
  const source = mkdtempSync(join(machine.directory, "beats-"));
  const written = () => readIfPresent(join(source, "beats")).length;
  const script =
    "beat() { while :; do echo >>/data/beats; sleep 0.01; done; }; beat & trap 'echo >>/data/beats' TERM; beat";
  await runtime.extendSession(inSeconds(120));
  const mounts = [{ source, path: "/data", readOnly: false, isOfHost: false }];
  const { containerId = "", pid = 0 } = await fixture.start(script, { exclusive: true, mounts });
  await runtime.allowPause?.(pod.id, limitMs);
  await time.until(() => written() > 0);
  const group = unifiedGroupOf(containerId, pid);
  await runtime.extendSession(inSeconds(5.2));
  await runtime[Symbol.asyncDispose]();
  const isFrozen = () => readIfPresent(`${group}/cgroup.events`).includes("frozen 1");
  await time.until(isFrozen);
  return { pid, group, isFrozen, written, before: written() };
}

const ownCases: Record<string, (fixture: Fixture) => Promise<void>> = {
  async "a command that starts after its caller has gone is killed"(fixture) {
    const { runtime, time } = fixture;
    await runtime.prepare(pod);
    const { pid = 0 } = await runtime.start(pod.id, fixture.shell("main", "exec sleep 3601"));
    const [id = ""] = /[0-9a-f]{64}/.exec(readFileSync(`/proc/${pid}/cgroup`, "utf8")) ?? [];
    new ExecSessions().begin(id, pid)(true);
    await using _late = await runtime.exec(pod.id, "main", { command: ["sleep", "3602"], stdin: false, tty: false });
    await time.until(() => fixture.processes("3602") > 0);
    await time.until(() => fixture.processes("3602") === 0);
    assert.equal(fixture.processes("3601"), 1);
  },

  async "Docker's options apply, and a restart keeps the image's volumes and fills none again"(fixture) {
    const { directory, socket } = fixture.machine;
    const image = "revoada.internal/seeded:1";
    const archive = join(directory, "seeded.tar");
    buildImage(archive, {
      name: image,
      config: { Volumes: { "/state/": {} }, Healthcheck: { Test: ["CMD", "true"] } },
      populate: (cwd) =>
        execFileSync("sh", ["-ec", "mkdir data state; touch data/seed; chown 65534 data state"], { cwd }),
    });
    execFileSync("ctr", ["--address", socket, "--namespace", "k8s.io", "images", "import", archive]);
    const { mount } = volumeOn(fixture);
    rmSync(join(mount.source, "key"));
    const ulimits = { nofile: { soft: 123, hard: 456 }, fsize: { soft: -1, hard: -1 } };
    const spec = { image, mounts: [mount], container: { docker: { user: "nobody", fill: ["/data"], ulimits } } };
    const script =
      "echo $(id -u):$(id -g) $(ulimit -n) $(find /data /state -type f); rm -f /data/seed; touch /state/own";
    assert.equal(await fixture.output(script, spec), "65534:65534 123 /data/seed\n");
    assert.equal(await fixture.output(script, { ...spec, run: 1 }), "65534:65534 123 /state/own\n");
    const [run] = (await (await fixture.reopen()).pods()).flatMap(({ runs }) => runs);
    assert.deepEqual(run?.healthCheck?.command, ["true"]);
    assert.match(run.notes.join(), /keeps data in \/state, which is lost/);
  },

  async "a debug container sees its target, which is resized in place and has its OOM score"(fixture) {
    const limits = { memoryBytes: 2 ** 25, cpuMillis: 100, oomScoreAdjust: 873 };
    const { pid } = await fixture.start("exec sleep 3601", { limits });
    const resized = { memoryBytes: 2 ** 26, cpuMillis: 300 };
    await fixture.runtime.resize?.(pod.id, "main", { limits: resized, podCpuRequestMillis: 0 });
    const files = "memory/memory.limit_in_bytes cpu/cpu.cfs_quota_us memory.max cpu.max";
    const script = `ps; cat /proc/1/oom_score_adj; cd /proc/1/cwd/sys/fs/cgroup; cat ${files} 2>/dev/null`;
    assert.match(
      await fixture.output(script, { name: "debug", target: "main" }),
      /sleep 3601\n.*\n873\n67108864\n30000\b/s,
    );
    assert.deepEqual(fixture.pids("sleep\u00003601"), [pid]);
    await assert.rejects(fixture.start("true", { name: "late", target: "debug" }), { code: "RUNTIME_NOT_RUNNING" });
  },

  async "an image volume is read-only, has sub-paths, and goes with its pod"(fixture) {
    const mount = { volume: "tools", image: testImage, pullPolicy: "Never", path: "/tools", subPath: "" } as const;
    const imageMounts = [mount, { ...mount, path: "/users", subPath: "etc/passwd" }];
    const views = () =>
      execFileSync("ctr", ["-a", fixture.machine.socket, "-n", "k8s.io", "snapshots", "ls"]).toString().match(/View/g);
    const script = "head -qn1 /tools/etc/group /users; touch /tools/new 2>&1";
    for (const run of [0, 1])
      assert.match(await fixture.output(script, { run, imageMounts }), /^root:x:0:\nroot:x:0:0.*\n.*Read-only/);
    await assert.rejects(fixture.start("true", { run: 2, imageMounts: [{ ...mount, subPath: "absent" }] }), /absent/);
    assert.deepEqual([views()?.length, readFileSync("/proc/self/mounts", "utf8").includes(".images")], [1, false]);
    await (await fixture.reopen()).remove(pod.id);
    assert.equal(views(), null);
  },

  async "an image of 127 layers fills a volume, names a user, and is a volume itself"(fixture) {
    const { directory, socket } = fixture.machine;
    const image = "revoada.internal/layers:127";
    const archive = join(directory, "layers.tar");
    buildImage(archive, { name: image, layerCount: 127 });
    execFileSync("ctr", ["--address", socket, "--namespace", "k8s.io", "images", "import", archive]);
    const { mount } = volumeOn(fixture);
    rmSync(join(mount.source, "key"));
    const output = await fixture.output("echo $(id -u) $(ls /layers | wc -l) /image/layers/127* /image/deleted*", {
      image,
      mounts: [{ ...mount, path: "/layers" }],
      imageMounts: [{ volume: "image", image, pullPolicy: "Never", path: "/image", subPath: "" }],
      container: { docker: { user: "nobody", fill: ["/layers"] } },
    });
    assert.equal(output, "65534 109 /image/layers/127 /image/deleted*\n");
  },

  async "a handler that the runtime lacks is refused by name"({ runtime }) {
    await assert.rejects(runtime.prepare({ ...pod, handler: "absent" }), /no runtime for "absent"/);
  },

  async "the security context is enforced"(fixture) {
    const security = {
      readOnlyRootFilesystem: true,
      allowPrivilegeEscalation: false,
      capabilities: { drop: ["ALL"] },
      seccompProfile: { type: "RuntimeDefault" },
    };
    const script = "id; touch /tmp/x 2>&1; cat /proc/self/status /proc/mounts";
    const text = await fixture.output(script, {
      user: { uid: 1000, gid: 2000, groups: [3000] },
      container: { security },
    });
    for (const expected of [
      /uid=1000 gid=2000 .*3000/,
      /Read-only/,
      /CapBnd:\s0+\n/,
      /NoNewPrivs:\s1/,
      /Seccomp:\s2/,
      /\/proc\/sys proc ro/,
    ])
      assert.match(text, expected);
  },

  async "a limit of processes is enforced"(fixture) {
    const script = "for n in 1 2 3 4 5 6 7 8; do sleep 5 & done 2>&1";
    assert.match(await fixture.output(script, { limits: { processes: 7 } }), /can't fork/);
  },

  async "a container gets its host name, resolver, limits and read-only mounts"(fixture) {
    await fixture.reopen({
      dns: () => ({ clusterServers: ["10.88.0.1"], node: { servers: [], searches: [], options: [] } }),
    });
    await fixture.runtime.prepare({ ...pod, sandbox: { hostname: "db-0", subdomain: "db" } });
    const mounts = [{ source: fixture.machine.cniDirectory, path: "/data", readOnly: true, isOfHost: false }];
    const script =
      "hostname -f; ls /data; touch /data/x; cd /sys/fs/cgroup; cat /etc/resolv.conf cpu.max cpu/cpu.cfs_quota_us";
    const text = await fixture.output(script, { mounts, limits: { cpuMillis: 750 } });
    for (const expected of [
      /db-0.db.shop.svc.cluster.local/,
      /test.conflist/,
      /Read-only/,
      /nameserver 10.88.0.1/,
      /75000/,
    ])
      assert.match(text, expected);
  },

  async "a subPath that becomes a link while its container starts stays inside the volume"(fixture) {
    const { runtime, machine } = fixture;
    const { mount, swap } = volumeOn(fixture);
    const mounts = [mount, { ...mount, source: join(mount.source, "key"), path: "/key" }];
    await runtime.prepare(pod);
    const spec = { ...fixture.shell("main", "exec sleep 60"), mounts };
    await runtime.start(pod.id, spec, {
      onEvent: (reason) => {
        if (reason === "Created") swap();
      },
    });
    assert.deepEqual(readdirSync(join(machine.runtimeDirectory, "mounts")), []);
    await using cat = await runtime.exec(pod.id, "main", {
      command: ["cat", "/data/key", "/key"],
      stdin: false,
      tty: false,
    });
    assert.match(await textOf(cat.receive()), /^inside\ninside\n/);
  },

  async "a subPath that has become a link before the start is refused"(fixture) {
    const { mount, swap } = volumeOn(fixture);
    swap();
    await assert.rejects(fixture.start("true", { mounts: [mount] }), /leads out of the volume/);
  },

  async "a part of a share that has become a link fails the start"(fixture) {
    const { mount, swap } = volumeOn(fixture);
    swap();
    const start = fixture.start("true", { mounts: [{ ...mount, isExternal: true }] });
    await assert.rejects(start, { code: "RUNTIME_START_FAILED", message: /part is a symbolic link/ });
  },

  async "staging a part of a hung share can be aborted, and works once the share answers"(fixture) {
    const { mount } = volumeOn(fixture);
    const share = mkdtempSync(join(fixture.machine.directory, "share-"));
    const server = spawn("bindfs", ["-f", "-o", "entry_timeout=0", mount.within, share], { stdio: "ignore" });
    try {
      const mounts = [{ ...mount, within: share, source: join(share, "part"), isExternal: true }];
      await fixture.time.until(() => existsSync(join(share, "part")));
      server.kill("SIGSTOP");
      const stage = join(fixture.machine.runtimeDirectory, "mounts/hung");
      await assert.rejects(stageMounts(stage, mounts, AbortSignal.timeout(2000)), /aborted/);
      await unstageMounts(stage);
      server.kill("SIGCONT");
      assert.equal(await fixture.output("cat /data/key", { mounts }), "inside\n");
    } finally {
      server.kill("SIGKILL");
      execFileSync("umount", ["--no-canonicalize", "--lazy", share]);
    }
  },

  async "mounts left by a crash are removed, and the volume keeps its files and mounts"(fixture) {
    const { mount } = volumeOn(fixture);
    const inner = join(mount.source, "inner");
    const stage = join(fixture.machine.runtimeDirectory, "mounts/crashed");
    execFileSync("mount", ["--mkdir", "-t", "tmpfs", "tmpfs", inner]);
    writeFileSync(join(inner, "key"), "mounted\n");
    await stageMounts(stage, [mount]);
    await fixture.reopen();
    assert.equal(existsSync(stage), false);
    assert.equal(await fixture.output("cat /data/key /data/inner/key", { mounts: [mount] }), "inside\nmounted\n");
  },

  async "a directory that is also mounted elsewhere keeps no staged mount at either path"(fixture) {
    const { mount } = volumeOn(fixture);
    const [disk = "", bound = ""] = ["disk-", "bound-"].map((name) =>
      mkdtempSync(join(fixture.machine.directory, name)),
    );
    execFileSync("mount", ["--bind", disk, bound]);
    const stage = join(bound, "mounts/twice");
    const mounted = () => readFileSync("/proc/self/mountinfo", "utf8").match(/\/mounts\/twice\/0 /g)?.length;
    await stageMounts(stage, [mount]);
    assert.equal(mounted(), 2);
    await unstageMounts(stage);
    assert.deepEqual([mounted(), existsSync(stage)], [undefined, false]);
    assert.equal(readFileSync(join(mount.source, "key"), "utf8"), "inside\n");
  },

  async "an exit carries the termination message"(fixture) {
    const exit = fixture.nextExit();
    await fixture.start("printf why >/dev/bye", {
      user: { uid: 1000 },
      container: { terminationMessagePath: "/dev/bye" },
    });
    assert.equal((await exit)?.message, "why");
  },

  async "exec with a terminal follows its size"(fixture) {
    await fixture.start("sleep 3600");
    const command = ["sh", "-c", 'until [ "$(stty size)" = "24 99" ]; do sleep 0.05; done; tty'];
    await using stream = await fixture.runtime.exec(pod.id, "main", { command, stdin: true, tty: true });
    await stream.send({ channel: "resize", bytes: Buffer.from('{"width":99,"height":24}') });
    assert.match(await textOf(stream.receive()), /\/dev\/pts\/\d+\s+\{"code":0\}$/);
  },

  async "exec carries megabytes in both directions"(fixture) {
    await fixture.start("sleep 3600");
    await using stream = await fixture.runtime.exec(pod.id, "main", { command: ["cat"], stdin: true, tty: false });
    const input = "0123456789".repeat(500_000);
    const output = textOf(stream.receive());
    for (const text of [input, ""]) await stream.send({ channel: "stdin", bytes: Buffer.from(text) });
    assert.ok((await output) === `${input}{"code":0}`);
  },

  async "exec gives all input to a script that redirects its output, and keeps its exit code"(fixture) {
    await fixture.start("sleep 3600");
    const run = async (script: string, ...input: readonly string[]): Promise<string> => {
      const command = ["sh", "-c", script];
      await using stream = await fixture.runtime.exec(pod.id, "main", { command, stdin: true, tty: false });
      const output = textOf(stream.receive());
      for (const text of [...input, ""]) await stream.send({ channel: "stdin", bytes: Buffer.from(text) });
      return await output;
    };
    assert.equal(await run("cat >/dev/shm/file", "x".repeat(3_000_000)), '{"code":0}');
    assert.equal(await run("wc -c </dev/shm/file; false"), '3000000\n{"code":1}');
  },

  async "stop sends the requested signal"(fixture) {
    const exit = fixture.nextExit();
    await fixture.start("trap 'exit 9' USR1; /bin/sleep $((3600 + 2)) & wait");
    await fixture.time.until(() => fixture.processes("3602") > 0);
    await fixture.runtime.stop(pod.id, "main", { graceMs: 60_000, signal: "SIGUSR1" });
    assert.equal((await exit)?.exitCode, 9);
  },

  async "stop kills a container while containerd hangs"(fixture) {
    await fixture.start(stubborn);
    using frozen = freezeContainerd();
    const stopped = fixture.runtime.stop(pod.id, "main", { graceMs: 50 });
    await fixture.time.until(() => fixture.processes("3601") === 0);
    frozen[Symbol.dispose]();
    await stopped;
  },

  async "an exclusive container dies in time while the node is gone and containerd hangs"(fixture) {
    await fixture.runtime.extendSession(inSeconds(120));
    await fixture.start(stubborn, { exclusive: true });
    const untilNs = inSeconds(5.2);
    await fixture.runtime.extendSession(untilNs);
    await fixture.runtime[Symbol.asyncDispose]();
    using frozen = freezeContainerd();
    await fixture.time.until(() => fixture.processes("3601") > 0);
    await fixture.time.until(() => fixture.processes("3601") === 0);
    assert.ok(process.hrtime.bigint() < untilNs);
    frozen[Symbol.dispose]();
    const run = (await (await fixture.reopen()).pods())[0]?.runs[0];
    assert.equal((run?.state === "exited" ? run : await fixture.nextExit())?.cause, "session-ended");
    await fixture.time.until(() => fixture.processes("watchdog/main") === 0);
  },

  async "a container with patience outlasts the session, also after a restart, until it is withdrawn"(fixture) {
    await fixture.runtime.extendSession(inSeconds(120));
    await fixture.runtime.setPatience?.(pod.id, Infinity);
    await fixture.start(stubborn, { exclusive: true });
    const runtime = await fixture.reopen();
    const other = { ...pod, id: "pod-2", name: "other" };
    await runtime.extendSession(inSeconds(120));
    await runtime.prepare(other);
    await runtime.start(other.id, { ...fixture.shell("main", "sleep 3600"), exclusive: true });
    for (const { id } of [other, pod]) {
      const exit = fixture.nextExit();
      assert.ok(fixture.processes("3601") > 0);
      await (id === pod.id ? runtime.setPatience?.(id, 0) : runtime.extendSession(1n));
      const { pod: ended, cause } = (await exit)!;
      assert.deepEqual([ended, cause], [id, "session-ended"]);
    }
  },

  async "a paused container outlasts its watchdog and a thaw, and runs on only when it is resumed"(fixture) {
    const { pid, group, isFrozen, written } = await startPaused(fixture, 3_600_000);
    for (const watchdog of fixture.pids("watchdog/main")) process.kill(watchdog, "SIGKILL");
    const runtime = await fixture.reopen();
    writeFileSync(`${group}/cgroup.freeze`, "0");
    await fixture.time.until(isFrozen);
    const before = written();
    await assert.rejects(async () => runtime.resume?.(pod.id), { code: "RUNTIME_SESSION_ENDED" });
    await runtime.extendSession(inSeconds(120));
    await setTimeout(500);
    const run = async () => (await runtime.pods())[0]?.runs[0];
    assert.deepEqual([written(), (await run())?.isPaused], [before, true]);
    await runtime.resume?.(pod.id);
    await fixture.time.until(() => written() > before);
    assert.deepEqual([(await run())?.pid, (await run())?.isPaused], [pid, undefined]);
  },

  async "a paused container is stopped at once, without running again"(fixture) {
    const { written, before } = await startPaused(fixture, 3_600_000);
    const runtime = await fixture.reopen();
    await runtime.extendSession(inSeconds(120));
    const exit = fixture.nextExit();
    await runtime.stop(pod.id, "main", { graceMs: 3_600_000 });
    assert.deepEqual([(await exit)?.cause, written()], ["session-ended", before]);
  },

  async "a paused container is killed at its limit while the node is gone, without running again"(fixture) {
    const { written, before } = await startPaused(fixture, 1_000);
    await fixture.time.until(() => fixture.processes("/data/beats") === 0);
    assert.equal(written(), before);
    const run = (await (await fixture.reopen()).pods())[0]?.runs[0];
    assert.equal((run?.state === "exited" ? run : await fixture.nextExit())?.cause, "session-ended");
  },

  async "the watchdog confirms that containers run while the node is gone, and no longer than they do"(fixture) {
    const witness = { id: "node", addresses: ["127.0.0.1:17400"] };
    const answers = async (answer: string): Promise<void> => {
      for (let tries = 0; (await askWitness(witness, 1_000)) !== answer; tries += 1) {
        assert.ok(tries < 300, `the answer is not ${answer}`);
        await setTimeout(100);
      }
    };
    await fixture.reopen({ witness });
    await fixture.start("exec sleep 3603");
    await answers("running");
    await fixture.runtime[Symbol.asyncDispose]();
    assert.equal(await askWitness(witness, 10_000), "running");
    for (const pid of fixture.pids("sleep\u00003603")) process.kill(pid, "SIGKILL");
    await answers("refused");
    await fixture.reopen({ witness });
    await fixture.time.until(() => fixture.processes("watchdog/main") === 0);
  },

  async "an exclusive container does not start if the session lapsed during its pull"(fixture) {
    const { runtime } = fixture;
    await runtime.prepare(pod);
    await runtime.extendSession(inSeconds(120));
    const spec = { ...fixture.shell("main", stubborn), exclusive: true };
    const onEvent = () => void Promise.all([runtime.extendSession(0n), runtime.extendSession(inSeconds(120))]);
    await assert.rejects(runtime.start(pod.id, spec, { onEvent }), { code: "RUNTIME_SESSION_ENDED" });
    assert.equal((await runtime.start(pod.id, spec)).state, "running");
  },

  async "a sandbox that dies ends its containers and is replaced"(fixture) {
    const exit = fixture.nextExit();
    await fixture.start("sleep 3600");
    for (const pid of fixture.pids("sleep\u00001000000")) process.kill(pid, "SIGKILL");
    assert.equal((await exit)?.exitCode, 137);
    assert.equal(await fixture.output("echo again", { run: 1 }), "again\n");
    using client = new CriClient(fixture.machine.socket);
    assert.equal((await client.call("ListPodSandbox")).items.length, 1);
  },

  async "restarts leave one dead container and the logs of two runs"(fixture) {
    for (const run of [0, 1, 2]) await fixture.output("echo", { run });
    using client = new CriClient(fixture.machine.socket);
    assert.equal((await client.call("ListContainers")).items.length, 1);
    const files = readdirSync(join(fixture.machine.runtimeDirectory, "pods", pod.id, "logs/main"));
    assert.deepEqual(
      files.filter((name) => name.endsWith(".log")),
      ["1.log", "2.log"],
    );
  },

  async "following a log across a rotation misses no line"(fixture) {
    await fixture.reopen({ logFileBytes: 100 });
    const output = fixture.output("trap 'seq 51 100; exit' USR1; seq 50; sleep 3600 & wait");
    const log = join(fixture.machine.runtimeDirectory, "pods", pod.id, "logs/main/0.log");
    await fixture.time.until(() => existsSync(`${log}.1`) && existsSync(log));
    await fixture.runtime.signal(pod.id, "main", "SIGUSR1");
    assert.equal(await output, Array.from({ length: 100 }, (_, index) => `${index + 1}\n`).join(""));
  },

  async "a collector that mounts only /var/log reads logs by both of kubelet's names"(fixture) {
    await fixture.output("echo hello");
    const mounts = [{ source: "/var/log", path: "/var/log", readOnly: true, isOfHost: true }];
    const script = "cd /var/log; cut -d' ' -f2- pods/shop_web_pod-1/main/* containers/web_shop_main-*.log";
    assert.equal(await fixture.output(script, { name: "collector", mounts }), "stdout F hello\n".repeat(2));
    await fixture.runtime.remove(pod.id);
    assert.deepEqual([...readdirSync("/var/log/pods"), ...readdirSync("/var/log/containers")], []);
  },

  async "the logs of a pod that the runtime forgot stay in /var/log at a restart, and go at a shutdown"(fixture) {
    await fixture.output("echo last words");
    using client = new CriClient(fixture.machine.socket);
    for (const { id } of (await client.call("ListPodSandbox")).items) await client.call("RemovePodSandbox", { id });
    const runtime = await fixture.reopen();
    assert.match(readIfPresent("/var/log/pods/shop_web_pod-1/main/0.log"), /last words/);
    await runtime.shutdown({ graceMs: 0 });
    await fixture.reopen();
    assert.deepEqual([...readdirSync("/var/log/pods"), ...readdirSync("/var/log/containers")], []);
  },

  async "a running container logs again after /var/log was emptied"(fixture) {
    const { containerId } = await fixture.start("while sleep 0.1; do echo tick; done");
    for (const name of ["containers", "pods"]) rmSync(join("/var/log", name), { recursive: true });
    await fixture.time.until(() =>
      readIfPresent(`/var/log/containers/web_shop_main-${containerId}.log`).includes("tick"),
    );
  },

  async "a running container's log is linked from a root on another mount, and unlinked without the setting"(fixture) {
    await fixture.reopen({ logRoot: undefined });
    const { containerId } = await fixture.start("echo hello; sleep 3600");
    await fixture.reopen();
    await fixture.time.until(() =>
      readIfPresent(`/var/log/containers/web_shop_main-${containerId}.log`).includes("hello"),
    );
    await (await fixture.reopen({ logRoot: undefined })).remove(pod.id);
    assert.deepEqual([...readdirSync("/var/log/pods"), ...readdirSync("/var/log/containers")], []);
  },

  async "a private image needs its pull secret, which the mirror never sees"(fixture) {
    using origin = await startRegistry(fixture.machine.directory, "private", "ann:secret");
    using mirror = await startRegistry(fixture.machine.directory, "other", "mirror:secret");
    await fixture.reopen({ mirror: async () => mirror.host });
    const image = `${origin.host}/private:1`;
    await assert.rejects(fixture.start("", { image, container: { pullPolicy: "Never" } }), {
      code: "RUNTIME_IMAGE_NEVER_PULL",
    });
    await assert.rejects(fixture.start("", { image }), { code: "RUNTIME_IMAGE_NOT_FOUND" });
    const credentials = ["wrong", "secret"].map((password) => ({ registry: origin.host, username: "ann", password }));
    assert.equal(await fixture.output("echo $ORIGIN", { image, container: { credentials } }), "private\n");
    assert.deepEqual(new Set(mirror.logins), new Set([undefined]));
  },

  async "a spare copy outlasts a collection, and runs under its pin without the registry"(fixture) {
    using mirror = await startRegistry(fixture.machine.directory, "registry.test/spare");
    const wanted = { image: "registry.test/spare", pinnedDigest: mirror.digest, namespace: pod.namespace };
    const stock = (await fixture.reopen({ mirror: async () => mirror.host })).storage!.stock!;
    stock.keep([wanted]);
    assert.equal(await stock.has(wanted), false);
    await stock.fetch(wanted, { signal: AbortSignal.timeout(60_000) });
    assert.equal(await stock.has(wanted), true);
    assert.equal(await stock.has({ ...wanted, image: "registry.test/other" }), false);
    const runtime = await fixture.reopen();
    assert.deepEqual(await runtime.collectImages({ maxDiskUsage: 0, minUnusedMs: 0 }), []);
    const { image, pinnedDigest } = wanted;
    const run = await fixture.start("true", { image, container: { pullPolicy: "Always", pinnedDigest } });
    assert.deepEqual([run.image, run.imageId], [image, image + pinnedDigest]);
    assert.equal((await fixture.start("true", { name: "unpinned", image })).imageId, run.imageId);
  },

  async "a spare copy of a private image serves no pod that could not pull it"(fixture) {
    using origin = await startRegistry(fixture.machine.directory, "guarded", "ann:secret");
    const image = `${origin.host}/guarded:1`;
    const credentials = [{ registry: origin.host, username: "ann", password: "secret" }];
    await fixture.runtime.storage!.stock!.fetch(
      { image, credentials, namespace: "other" },
      { signal: AbortSignal.timeout(60_000) },
    );
    for (const spec of [
      { image },
      { image: image + origin.digest },
      { image, container: { pinnedDigest: origin.digest } },
    ])
      await assert.rejects(fixture.start("", spec), { message: /^[\d.:]+ denies access/ });
    assert.equal(await fixture.output("echo $ORIGIN", { image, container: { credentials } }), "guarded\n");
  },

  async "an image that was loaded into the runtime is pinned by its id"(fixture) {
    const { imageId = "" } = await fixture.start("true");
    await fixture.start("true", { name: "same", container: { pullPolicy: "Always", pinnedDigest: imageId } });
    await assert.rejects(
      fixture.start("", { name: "other", container: { pinnedDigest: `sha256:${"0".repeat(64)}` } }),
      {
        message: /^the image came from no registry.*delete the pod/,
      },
    );
  },

  async "a mirrored image is pulled once, and deleted only when unused"(fixture) {
    using mirror = await startRegistry(fixture.machine.directory, "registry.test/app");
    const image = "registry.test/app:1";
    await fixture.reopen({ mirror: async () => mirror.host });
    await fixture.start("true", { image });
    const runtime = await fixture.reopen();
    assert.equal(await fixture.output("echo $ORIGIN", { name: "second", image }), "registry.test/app\n");
    await assert.rejects(fixture.start("", { name: "third", image, container: { pullPolicy: "Always" } }), {
      code: "RUNTIME_IMAGE_NOT_FOUND",
    });
    const diskIsFull = { maxDiskUsage: 0, minUnusedMs: 0 };
    assert.deepEqual(await runtime.collectImages(diskIsFull), []);
    await runtime.remove(pod.id);
    assert.deepEqual(await runtime.collectImages(), []);
    assert.equal((await runtime.collectImages(diskIsFull)).length, 1);
  },
};

/** The contract of the seam, and what only containers do. */
export function casesOn(directory: string): readonly { name: string; run: () => Promise<void> }[] {
  const create = async () => {
    const fixture = new Fixture(directory);
    await fixture.reopen();
    return fixture;
  };
  const own = Object.entries(ownCases).map(([name, body]) => ({
    name,
    async run() {
      await using fixture = await create();
      await fixture.time.run(body(fixture));
    },
  }));
  return [...podRuntimeContract(create), ...own];
}
