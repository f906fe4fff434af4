import { spawnSync } from "node:child_process";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { whyNoContainers } from "@revoada/harness/machines";
import { expect, onTestFinished, test } from "vitest";
import { runScenario, startMachine } from "../src/nfs/scenario.ts";

const canRun =
  whyNoContainers() === undefined && spawnSync("sh", ["-c", "bindfs -V && test -x /sbin/mount.nfs"]).status === 0;

/** Not every kernel has NFS. Within the machine, mount.nfs starts a FUSE server, which hangs as NFS does when it is stopped. */
const start = `cat >/run/mount.nfs <<END
#!/bin/sh -e
[ ! -e /run/hung ] || exec sleep 1000
options=\\$(echo "\\$5" | sed s/,retry=0,nosharecache//)
bindfs -f -o "\\$options" $HOME/export "\\$2" >/dev/null 2>&1 &
echo \\$! >>/run/servers
until grep -q " \\$2 " /proc/mounts; do sleep 0.05; done
END
chmod +x /run/mount.nfs; mount --bind /run/mount.nfs /sbin/mount.nfs`;
const signal = (name: string) => `for pid in $(cat /run/servers); do kill -${name} $pid || true; done`;

test.skipIf(!canRun)(
  "a hung file server holds up only its own pods, which can be deleted",
  { timeout: 240_000 },
  async () => {
    const machine = await startMachine();
    const program = [
      process.execPath,
      "--conditions=@revoada/source",
      join(import.meta.dirname, "../../node/src/main.ts"),
    ];
    onTestFinished(async () => {
      try {
        await machine.run("sh", "-c", `${signal("CONT")}; kill -KILL $(cat /run/revoada.pid)`);
        await machine.run(...program, "reset", "--yes", "--grace-period", "1s", "--data-dir", machine.dataDirectory);
      } finally {
        await machine[Symbol.asyncDispose]();
        rmSync(machine.directory, { recursive: true, force: true });
      }
    }, 60_000);
    const server = { start, hang: `touch /run/hung; ${signal("STOP")}`, resume: signal("CONT") };
    await expect(
      runScenario(machine, { server, program, stepMs: 45_000, report: () => undefined }),
    ).resolves.toBeUndefined();
  },
);
