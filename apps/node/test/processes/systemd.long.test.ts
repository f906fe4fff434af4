import { spawnSync } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { eventually, program, until } from "@revoada/harness";
import { describe, expect, test } from "vitest";
import { revoadaInto } from "./cli.ts";
import { formedFleet, workspace } from "./daemons.ts";
import type { Daemon } from "./fleet.ts";
import { untilReady } from "./test-node.ts";

const canRun = ["systemctl", "perl"].every((name) => spawnSync(name, ["--version"]).status === 0);

async function succeed(daemon: Daemon, ...words: string[]): Promise<string> {
  const { code, out, err } = await revoadaInto("pipe", ...words, "--data-dir", daemon.directory);
  if (code !== 0) throw new Error(`revoada ${words.join(" ")}: ${err}`);
  return out.trim();
}

async function cluster(prefix: string[] = []) {
  const directory = workspace();
  const fleet = await formedFleet({
    directory,
    size: 3,
    hostOf: () => ({ program: [...prefix, ...program] }),
    extraArguments: ["--processes", "own-user", "--face", "systemd"],
  });
  return {
    fleet,
    /** A command that appends to the log named after its unit. */
    note: (words: string, then = "") => `sh -c 'echo ${words} >>${directory}/%p.out; ${then}'`,
    lines: (name: string) =>
      existsSync(`${directory}/${name}.out`)
        ? readFileSync(`${directory}/${name}.out`, "utf8").split("\n").slice(0, -1)
        : [],
    write(files: Record<string, string>, target = join(directory, "units")) {
      mkdirSync(target, { recursive: true });
      for (const [name, text] of Object.entries(files)) writeFileSync(join(target, name), text);
      return target;
    },
  };
}

describe.skipIf(!canRun)("units on three machines", () => {
  test("run ExecStop= and move when their machine powers off", async () => {
    const tools = workspace();
    writeFileSync(join(tools, "systemctl"), "#!/bin/sh\necho stopping; exit 1\n", { mode: 0o755 });
    const { fleet, note, lines, write } = await cluster(["env", `PATH=${tools}:${process.env["PATH"]}`]);
    const unit = `[Service]\nExecStart=${note("$REVOADA_NODE", "exec sleep 600")}\nExecStop=${note("stop")}\n`;
    await succeed(fleet.founder, "apply", "-f", write({ "db.service": unit }));
    await succeed(fleet.founder, "systemctl", "start", "db");
    await until("the start", () => lines("db").length === 1);
    const host = fleet.daemons.find(({ name }) => name === lines("db")[0]) as Daemon;
    await host.stop();
    await until("the replacement", () => lines("db").length === 3);
    expect(lines("db"), "two holders").toEqual([host.name, "stop", expect.not.stringContaining(host.name)]);
  });

  test("are disabled by the method that newer clients call", async () => {
    const { fleet, write } = await cluster();
    const unit = "[Service]\nExecStart=true\n[Install]\nWantedBy=default.target\n";
    await succeed(fleet.founder, "apply", "-f", write({ "db.service": unit }));
    await succeed(fleet.founder, "systemctl", "enable", "db");
    const address = `--address=unix:path=${fleet.founder.directory}/faces/systemd/bus`;
    const manager = ["org.freedesktop.systemd1", "/org/freedesktop/systemd1", "org.freedesktop.systemd1.Manager"];
    const call = ["DisableUnitFilesWithFlagsAndInstallInfo", "ast", "1", "db.service", "0"];
    const { stdout } = spawnSync("busctl", [address, "call", ...manager, ...call], { encoding: "utf8" });
    expect(stdout).toMatch(/^ba\(sss\) true 1 "unlink" ".*default.target.wants\/db.service"/);
  });

  test("survive the machine of the manager and that of a service, and no time of a timer fires twice", async () => {
    const { fleet, note, lines, write } = await cluster();
    const daemon = `[Service]\nRestart=always\nExecStart=${note("$REVOADA_NODE", "exec sleep 600")}\n`;
    const units = write({
      "db.service": daemon,
      "web.service": `${daemon}[Unit]\nRequires=db.service\nAfter=db.service\n`,
      "edge.service": `${daemon}[X-Revoada]\nReplicas=3\n`,
      "tick.timer": "[Timer]\nOnCalendar=*:*:0/3\n",
      "tick.service": `[Service]\nType=oneshot\nExecStart=${note("$TRIGGER_TIMER_REALTIME_USEC")}\n`,
    });
    await succeed(fleet.founder, "apply", "-f", units);
    await succeed(fleet.founder, "systemctl", "start", "web", "edge", "tick.timer");
    await until("a replica on each machine", () => new Set(lines("edge")).size === 3);

    // One of these machines runs the manager, and one runs the service.
    for (const victim of fleet.daemons) {
      const replicas = lines("edge").length;
      await victim.cutPower();
      const ticks = lines("tick").length;
      await until(`web to leave ${victim.name}`, () => lines("web").at(-1) !== victim.name);
      await until("the timer to fire", () => lines("tick").length > ticks + 1);
      await eventually(async () => {
        const shown = await succeed(fleet.running()[0] as Daemon, "systemctl", "show", "-P", "RevoadaNode", "web");
        expect([lines("web").at(-1), lines("db").at(-1)]).toEqual([shown, shown]);
      });
      await fleet.restart(victim);
      await untilReady(...fleet.daemons);
      await until("the replica to return", () => lines("edge").slice(replicas).includes(victim.name));
    }

    const slots = lines("tick").map((time) => Math.floor(Number(time) / 3e6));
    expect(slots, "two holders").toEqual([...new Set(slots)]);
    expect(lines("web").length).toBeGreaterThan(1);
  });

  test("in a node's own directory start without a quorum, outlive the daemon, and stop when removed", async () => {
    const { fleet, note, lines, write } = await cluster();
    const node = fleet.founder;
    await Promise.all(fleet.daemons.map((daemon) => daemon.cutPower()));
    const manifests = write(
      {
        "boot@prepare.service": `[Service]\nType=oneshot\nExecStart=sleep 0.3\nExecStart=${note("prepared")}\n`,
        "boot.service": `[Unit]\nAfter=boot@prepare.service\n[Service]\nType=forking\nExecStart=${note("started", "sleep 600 &")}\nExecStop=${note("stopped")}\n`,
        "tick.timer": "[Timer]\nOnCalendar=*:*:0/3\n",
        "tick.service": `[Service]\nType=oneshot\nExecStart=${note("tick")}\n`,
      },
      join(node.directory, "manifests"),
    );
    await fleet.restart(node);
    await until("the units to start", () => lines("boot").length === 2 && lines("tick").length > 0);
    await node.kill();
    const ticks = lines("tick").length;
    await fleet.restart(node);
    await until("the timer to go on", () => lines("tick").length > ticks + 1);
    rmSync(manifests, { recursive: true });
    await until("the service to stop", () => lines("boot").includes("stopped"));
    expect(lines("boot")).toEqual(["prepared", "started", "stopped"]);
  });
});
