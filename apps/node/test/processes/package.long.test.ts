/** The packages on a Debian machine that has no Node of its own. */
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { DebianGuest, debianRoot } from "@revoada/harness/machines";
import { version } from "@revoada/host/internal/client";
import { describe, expect, test } from "vitest";
import { journalsOf } from "./journals.ts";
import { copyPackages } from "./packages.ts";
import { sharesCluster } from "./shared-cluster.ts";

const install = "dpkg --install /mnt/revoada_*.deb";
const asNobody = "setpriv --reuid 65534 --regid 65534 --clear-groups";
const releases = "ls -d /usr/lib/revoada/releases/*";
const current = "readlink -f /usr/lib/revoada/current";
const daemon = "/proc/$(systemctl show --value --property MainPID revoada)";

const settings = `
dataDir: /var/lib/revoada
bootstrap: true
topology: solo
strategy: solo
processes: "on"
faces: [{ package: "@example/probe" }, { package: ui }]`;

/** A plugin as npm installs it, with a copy of its peer that must not be loaded. */
const plugin = {
  "package.json": JSON.stringify({ name: "@example/probe", type: "module", exports: { "./plugin": "./plugin.js" } }),
  "node_modules/@revoada/fabric/package.json": JSON.stringify({ name: "@revoada/fabric", exports: "./index.js" }),
  "node_modules/@revoada/fabric/index.js": 'throw new Error("the copy was loaded");',
  "plugin.js":
    'export const facePlugin = () => ({ name: "probe", serve: async () => (await import("./face.js")).face });',
  "task.js": 'import { FabricError } from "@revoada/fabric"; export const typeOfClass = () => typeof FabricError;',
  "face.js": `
    import { renameSync, writeFileSync } from "node:fs";
    import { isMainThread } from "node:worker_threads";
    import { FabricError } from "@revoada/fabric";
    import { TaskThread } from "@revoada/fabric/node";
    async function start({ clock }) {
      const error = await Promise.try(() => clock.schedule(NaN)).catch((thrown) => thrown);
      const inTask = await new TaskThread("./task", import.meta.url).run("typeOfClass");
      const seen = { isMainThread, isShared: error instanceof FabricError, inTask, stack: error.stack };
      writeFileSync("/mnt/probe.new", JSON.stringify(seen));
      renameSync("/mnt/probe.new", "/mnt/probe.json");
      return { endpoints: [], [Symbol.asyncDispose]: async () => undefined };
    }
    export const face = { manifest: { name: "probe", api: "none" }, start };`,
};

let folder: string;
let guest: DebianGuest;

const shared = (name: string): string => join(folder, "shared", name);
const lines = async (script: string): Promise<string[]> => (await guest.run(script)).trim().split("\n");

/** A volume of the host makes the supervisor start a helper, and a `subPath` the daemon. */
async function runPod(name: string): Promise<void> {
  const container = {
    name: "main",
    command: ["sh", "-c", "cat /data/note; exec sleep 1000"],
    volumeMounts: [{ name: "data", mountPath: "/data", subPath: "notes" }],
  };
  const volumes = [{ name: "data", hostPath: { path: "/srv" } }];
  const spec = { terminationGracePeriodSeconds: 1, containers: [container], volumes };
  writeFileSync(shared("pod.json"), JSON.stringify({ apiVersion: "v1", kind: "Pod", metadata: { name }, spec }));
  await guest.run("mkdir -p /srv/notes; echo hello >/srv/notes/note; revoada apply -f /mnt/pod.json");
  await expect.poll(() => guest.run(`revoada logs ${name}`)).toBe("hello\n");
}

describe.skipIf(process.getuid?.() !== 0 || !existsSync(debianRoot))("the packages", () => {
  sharesCluster({
    start: async () => {
      folder = mkdtempSync(join(tmpdir(), "revoada-package-test-"));
      for (const [name, text] of Object.entries(plugin)) {
        mkdirSync(dirname(shared(`probe/${name}`)), { recursive: true });
        writeFileSync(shared(`probe/${name}`), text);
      }
      writeFileSync(shared("revoada.yaml"), settings);
      await copyPackages(shared(""));
      guest = new DebianGuest("a", join(folder, "a"), shared(""));
      await guest.powerOn(() => Promise.resolve());
    },
    logs: () => journalsOf([guest]),
    stop: async () => {
      await guest.powerOff();
      rmSync(folder, { recursive: true, force: true });
    },
  });

  test("match their checksums, and the archive runs through a link, from a path with a space", async () => {
    await guest.run(`cd /mnt; sha256sum --check SHA256SUMS
      mkdir '/opt/my programs'; tar -xzf revoada-*.tar.gz -C '/opt/my programs'; ln -s /opt/my*/*/revoada /tmp/link`);
    expect(await guest.run("/tmp/link --version")).toBe(`revoada ${version}\n`);
    const unit = await guest.run(`mkdir -p /image/etc; cp /mnt/revoada.yaml /image/etc
      /tmp/link service install --root /image; cat /image/etc/systemd/system/revoada.service`);
    expect(unit).toMatch(/^ExecStart="\/opt\/my programs\/revoada-[^/]+\/revoada" up /m);
  });

  test("installing starts nothing, and brings completion and licences", async () => {
    await guest.run(install);
    expect(await guest.run("find /proc/[0-9]*/exe -lname '*revoada*' 2>/dev/null; ls /etc /var/lib")).not.toContain(
      "revoada",
    );
    const complete = `. /usr/share/bash-completion/completions/revoada; COMP_WORDS=(revoada doc); COMP_CWORD=1
      $(complete -p revoada | grep -oP '(?<=-F )\\S+'); echo $COMPREPLY`;
    expect(await guest.run(`set +e; ${complete}`)).toBe("doctor\n");
    const licenses = "/usr/lib/revoada/package/licenses";
    await guest.run(`grep -q '^Node.js is licensed' ${licenses}/node.txt
      for name in pino preact libp2p; do grep -q "^$name [0-9]" ${licenses}/libraries.txt; done`);
  });

  test("a new kernel asks for a reboot", async () => {
    await guest.run("run-parts --regex revoada /etc/kernel/postinst.d; rm /run/reboot-required");
  });

  test("every chunk that runs no program can be loaded", async () => {
    const script =
      'for (const name of process.argv.slice(1)) require("../loader.js").loadChunk(name); console.log(process.argv.length)';
    const count = await guest.run(
      `cd /usr/lib/revoada/current/chunks; ../node -e '${script}' $(grep -LF '__bundle.run(' *.js)`,
    );
    expect(Number(count)).toBeGreaterThan(100);
  });

  test("each user has a code cache of their own", async () => {
    await guest.run(`revoada --version; install -d -o 65534 /tmp/nobody; cd /
      HOME=/tmp/nobody ${asNobody} revoada --version`);
    const owners = (path: string) => lines(`find ${path} -name '*.code' -printf '%U %m\\n' | sort -u`);
    expect(await owners("/usr/lib/revoada")).toEqual(["0 600"]);
    expect(await owners("/tmp/nobody/.cache")).toEqual(["65534 600"]);
  });

  test("a plugin in npm's global folder shares the program's classes, and traces name source files", async () => {
    await guest.run(`mkdir -p /usr/local/lib/node_modules/@example; cp -r /mnt/probe /usr/local/lib/node_modules/@example
      cp /mnt/revoada.yaml /etc; revoada service install`);
    await expect.poll(() => guest.run("revoada status")).toMatch(/^face +none/m);
    await expect.poll(() => existsSync(shared("probe.json"))).toBe(true);
    const seen = JSON.parse(readFileSync(shared("probe.json"), "utf8"));
    expect(seen).toMatchObject({ isMainThread: false, isShared: true, inTask: "function" });
    const [, file = "", line] = /^InvalidValueError: .*\n +at .*\((packages\/.+):(\d+)\)/.exec(seen.stack) ?? [];
    const source = readFileSync(join(import.meta.dirname, "../../../..", file), "utf8").split("\n");
    expect(source[Number(line) - 1]).toContain('new InvalidValueError("delayMs"');
  });

  test("a daemon and a supervisor that wait for their restart keep all of their release", async () => {
    await runPod("before");
    const [first] = await lines(current);
    await guest.run(`printf '#!/bin/sh\\nexit 101' >/usr/sbin/policy-rc.d; chmod +x /usr/sbin/policy-rc.d
      ${install}; ${install}; rm /usr/sbin/policy-rc.d`);
    expect(await lines(releases)).toEqual(expect.arrayContaining([first]));
    expect(await lines(current)).not.toEqual([first]);
    expect(await lines(`readlink ${daemon}/exe`)).toEqual([`${first}/node`]);
    await runPod("between");
    expect(await guest.run("curl --silent --fail http://127.0.0.1:7480/main.js")).toContain("What happened");
  });

  test("an upgrade deletes the releases that nothing runs, but not that of the supervisor", async () => {
    const [ofSupervisor] = await lines(`dirname $(readlink ${daemon}/exe)`);
    const [previous] = await lines(current);
    await guest.run(install);
    const [newest] = await lines(current);
    expect(new Set(await lines(releases))).toEqual(new Set([ofSupervisor, previous, newest]));
    expect(await lines(`readlink ${daemon}/exe`)).toEqual([`${newest}/node`]);
    await runPod("after");
  });

  test("the supervisor is found and replaced as the manual says", async () => {
    const manual = readFileSync(join(import.meta.dirname, "../../../../docs/installing.md"), "utf8");
    const find = /^ss .*/m.exec(manual)?.[0] ?? "false";
    const pid = async (): Promise<string | undefined> => /pid=(\d+)/.exec(await guest.run(find))?.[1];
    const [release] = await lines(current);
    await guest.run(`kill ${await pid()}`);
    await expect.poll(async () => lines(`readlink /proc/${await pid()}/exe`)).toEqual([`${release}/node`]);
    await runPod("replaced");
  });

  test("an upgrade on a machine without one of Node's libraries is refused, and leaves the package installed", async () => {
    await guest.run("cp /var/lib/dpkg/status /tmp; sed -i '/^Package: libatomic1$/,/^$/d' /var/lib/dpkg/status");
    expect(await guest.run(`! ${install} 2>&1`)).toContain("libatomic1 is not installed");
    expect(await lines("dpkg-query --show --showformat '${db:Status-Status}' revoada")).toEqual(["installed"]);
    await guest.run("cp /tmp/status /var/lib/dpkg");
  });

  test("an upgrade on a full disk names the cause once, and the command that finishes it", async () => {
    const before = await lines(current);
    const output = await lines(`dpkg --unpack /mnt/revoada_*.deb >/dev/null
      unshare --mount sh -ec 'mount -t tmpfs -o size=64k full /usr/lib/revoada/releases; ! dpkg --configure revoada 2>&1'`);
    expect(output.filter((line) => line.includes("No space left on device"))).toHaveLength(1);
    expect(output).toContainEqual(expect.stringMatching(/then run: dpkg --configure revoada$/));
    expect(await lines(current)).toEqual(before);
    expect(await guest.run("dpkg --configure revoada")).toContain(`this node runs ${version}`);
  });

  test.each(["install", "upgrade"])("service %s on a full disk keeps the unit whole, and names it", async (verb) => {
    const output = await guest.run(`sed '/^RestartSec/d' /etc/systemd/system/revoada.service >/tmp/unit
      unshare --mount bash -ec 'mount -t tmpfs -o size=4k full /etc/systemd/system; cd /etc/systemd/system
        cp /tmp/unit revoada.service; ! revoada service ${verb} 2>&1; cmp /tmp/unit revoada.service; ls'`);
    expect(output).toMatch(/NODE_SERVICE_FAILED.*\/etc\/systemd\/system\/revoada\.service.*no space left on device/);
    expect(output).toMatch(/\nrevoada\.service\n$/);
  });

  test("removal stops the node and leaves nothing of the program, also after an interrupted upgrade", async () => {
    await guest.run("dpkg --unpack /mnt/revoada_*.deb; dpkg --remove revoada");
    expect(await guest.run("find /etc/systemd -name revoada.service")).toBe("");
    expect(await guest.run("find /usr -name '*revoada*' -not -path '/usr/local/*'")).toBe("");
  });
});
