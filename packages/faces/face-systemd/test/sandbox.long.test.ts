import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { silentLogger } from "@revoada/fabric";
import { systemClock } from "@revoada/fabric/node";
import { processRuntime } from "@revoada/workload/agent";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { renderProperties } from "../src/api/transient.ts";
import { processOf } from "../src/controller/pods.ts";
import { applyRequest } from "../src/core/requests.ts";
import type { Unit } from "../src/core/unit.ts";
import { warningsOfFile } from "../src/files.ts";
import { ShimClients } from "../src/shim/client.ts";
import { relayCommand, shimCommand, shimEnvironment } from "../src/shim/scripts.ts";
import { fileSet, newManager, service } from "./support.ts";

const isolationOf = (...lines: string[]) =>
  newManager(fileSet({ "a.service": service(...lines) })).table.load("a.service").isolation;

test.for([
  [["CapabilityBoundingSet="], []],
  [
    ["CapabilityBoundingSet=CAP_KILL CAP_CHOWN", "CapabilityBoundingSet=CAP_SETUID"],
    ["CHOWN", "KILL", "SETUID"],
  ],
  [["CapabilityBoundingSet=CAP_KILL CAP_CHOWN", "CapabilityBoundingSet=~CAP_KILL"], ["CHOWN"]],
  [["CapabilityBoundingSet=CAP_KILL CAP_MISSPELLED"], ["KILL"]],
  [["CapabilityBoundingSet=CAP_KILL", "CapabilityBoundingSet=~"], undefined],
] as const)("%j leaves the capabilities %j", ([lines, names]) => {
  expect(isolationOf(...lines).boundingCapabilities).toEqual(names);
});

test("DynamicUser= implies the sandbox that it does in systemd", () => {
  expect(isolationOf("DynamicUser=yes")).toEqual(
    isolationOf("ProtectSystem=strict", "ProtectHome=read-only", "PrivateTmp=yes"),
  );
});

test("an inverted mask of a transient unit keeps its low bits", () => {
  const line = renderProperties("a.service", [["CapabilityBoundingSet", ["t", 2n ** 64n - 2n]]]).split("\n")[1] ?? "";
  expect(isolationOf(line).boundingCapabilities?.slice(0, 2)).toEqual(["DAC_OVERRIDE", "DAC_READ_SEARCH"]);
});

test.for([
  ["RestrictAddressFamilies=none", "not enforced: RestrictAddressFamilies="],
  ["ReadOnlyPaths=-/srv/%H", "not enforced: ReadOnlyPaths="],
  ["AmbientCapabilities=CAP_NET_RAW", "not granted, except on nodes with --processes own-user: CAP_NET_RAW"],
  [
    "EnvironmentFile=-/etc/a\nStandardOutput=append:/var/log/a\nNice=-5\nExecStartPre=+true",
    "applied with the rights of the unit's user, except on nodes with --processes own-user: EnvironmentFile=, StandardOutput=, Nice=, ExecStartPre=",
  ],
  ["ProtectSystem=strict\nAmbientCapabilities=CAP_NET_BIND_SERVICE\nPrivateDevices=yes\nPrivateDevices=no", undefined],
] as const)("%j is applied with the warning %j", ([lines, warning]) => {
  expect(warningsOfFile("a.service", service(lines))).toEqual(warning === undefined ? [] : [`a.service: ${warning}`]);
});

const canRun =
  process.getuid?.() === 0 && spawnSync("unshare", ["--mount", "perl", "-MSocket", "-MPOSIX", "-e1"]).status === 0;

/** A manager with its shims in the process runtime. `DIR` in a file stands for a directory outside /tmp that only root can write to. */
async function node(allowsRoot: boolean, files: Record<string, string>) {
  const directory = fs.mkdtempSync("/run/revoada-test-");
  fs.chmodSync(directory, 0o755);
  fs.mkdirSync(join(directory, "out"));
  fs.chmodSync(join(directory, "out"), 0o777);
  fs.writeFileSync(join(directory, "env"), "TOKEN=abc\n", { mode: 0o600 });
  const users = { allowNodeUser: allowsRoot };
  const runtime = await processRuntime({ directory: join(directory, "node"), address: "127.0.0.1", users });
  const texts = Object.entries(files).map(([name, content]) => [name, content.replaceAll(/\bDIR\b/g, directory)]);
  const manager = newManager(fileSet(Object.fromEntries(texts)));
  const stop = new AbortController();
  const started = new Map<string, Promise<unknown>>();
  const clients = new ShimClients({ clock: systemClock(), logger: silentLogger, signal: stop.signal }, () => step());
  const start = async (id: string, unit: Unit) => {
    await runtime.prepare({ id, namespace: "default", name: id, ports: [], hostNetwork: false });
    const process = { ...processOf(manager.table, unit), isolation: unit.isolation };
    const rest = { run: 0, args: [], limits: {}, mounts: [], stdin: false, exclusive: false, process };
    const environment = { ...shimEnvironment(), SHIM_POD: id };
    await runtime.start(id, { name: "unit", command: shimCommand, environment, ...rest });
  };
  const relay = (id: string) => async () => {
    await started.get(id);
    return runtime.exec(id, "unit", { command: relayCommand, stdin: true, tty: false });
  };
  const step = () => {
    if (stop.signal.aborted) return;
    clients.applyEvents(manager);
    manager.settle();
    const pods = manager.table.all().flatMap((unit) => (unit.state.pod ? [[unit.state.pod.id, unit] as const] : []));
    for (const [id, unit] of pods) if (!started.has(id)) started.set(id, start(id, unit));
    clients.update(manager, new Map(pods.map(([id]) => [id, relay(id)])));
  };
  onTestFinished(async () => {
    stop.abort();
    await Promise.allSettled(started.values());
    await runtime.shutdown({ graceMs: 0 });
    for (const path of [directory, "/var/tmp/revoada-units-54321"]) fs.rmSync(path, { recursive: true, force: true });
  });
  return {
    path: (name: string) => join(directory, name),
    read: (name: string) => fs.readFileSync(join(directory, name), "utf8"),
    async start(name: string) {
      applyRequest(manager, { op: "job", unit: name, type: "start", mode: "replace" });
      step();
      await Promise.all(started.values());
      const unit = manager.table.load(name);
      await vi.waitUntil(() => unit.state.job === undefined && !unit.isBusy, { timeout: 20_000, interval: 5 });
      return unit.state;
    },
  };
}

const oneshot = (...lines: string[]) => ["[Service]", "Type=oneshot", "User=54321", "Group=54321", ...lines].join("\n");

describe.skipIf(!canRun)("a unit on a node that runs as root", { timeout: 30_000 }, () => {
  test.for([false, true])("is in its sandbox, with its own files (root allowed: %s)", async (allowsRoot) => {
    const { start, read, path } = await node(allowsRoot, {
      "a.service": oneshot(
        "ProtectSystem=strict\nProtectHome=yes\nPrivateTmp=yes\nReadWritePaths=DIR/open\nStateDirectory=a",
        "CapabilityBoundingSet=CAP_NET_BIND_SERVICE CAP_KILL\nAmbientCapabilities=CAP_NET_BIND_SERVICE",
        "StandardOutput=append:DIR/out/log\nExecStart=/bin/sh DIR/script",
      ),
    });
    fs.mkdirSync(path("open"));
    fs.chmodSync(path("open"), 0o777);
    const script = `for path in ${path("out")} ${path("open")} /tmp $STATE_DIRECTORY; do touch $path/new 2>/dev/null; printf "$? "; done
      ls /home 2>/dev/null; echo $? $(ls /tmp) $(id -u) $(grep -E 'Cap(Eff|Bnd)' /proc/self/status | cut -c22-)`;
    fs.writeFileSync(path("script"), script);
    expect(await start("a.service")).toMatchObject({ result: "success" });
    expect(read("out/log")).toBe("1 0 0 0 2 new 54321 400 420\n");
    expect(fs.readdirSync("/var/tmp/revoada-units-54321/.local/state/a")).toEqual(["new"]);
  });

  test("gets files and a priority as root where the node allows it, and + leaves the sandbox", async () => {
    const { start, read } = await node(true, {
      "a.service": oneshot(
        "EnvironmentFile=-DIR/env\nStandardOutput=append:DIR/log\nNice=-5\nReadOnlyPaths=DIR",
        "ExecStartPre=+/bin/sh -c 'id -u >DIR/pre'",
        "ExecStart=/bin/sh -c 'echo $TOKEN $(nice) $(id -u) $(id -G) $(grep CapPrm /proc/self/status)'",
      ),
    });
    await start("a.service");
    expect([read("pre"), read("log")]).toEqual(["0\n", "abc -5 54321 54321 CapPrm: 0000000000000000\n"]);
  });

  test("that starts as root gets the sockets of a shim that does not", async () => {
    const { start, path } = await node(true, {
      "a.socket": "[Socket]\nListenStream=DIR/out/socket\nAccept=yes",
      "a@.service": oneshot("EnvironmentFile=DIR/env\nStandardInput=socket\nExecStart=/bin/echo $TOKEN"),
    });
    await start("a.socket");
    expect(await text(connect(path("out/socket")))).toBe("abc\n");
  });

  test("fails with the reason where it may not act as root", async () => {
    const lines = [
      "EnvironmentFile=-DIR/env",
      "EnvironmentFile=-DIR/node/*.env",
      "StandardOutput=append:DIR/log",
      "Nice=-5",
    ];
    const files = lines.map((line, index) => [`${index}.service`, oneshot(line, "ExecStart=/bin/true")]);
    const { start } = await node(false, Object.fromEntries(files));
    const states = await Promise.all(lines.map((_, index) => start(`${index}.service`)));
    const statusText = expect.stringMatching(
      /ermission denied for user 54321, and this node does not let units act as root$/,
    );
    expect(states).toMatchObject(lines.map(() => ({ sub: "failed", statusText })));
  });
});
