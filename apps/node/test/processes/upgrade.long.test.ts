/** Three Debian machines run the previous release, under units that it wrote, and change to the package. */
import { execFile } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { promisify } from "node:util";
import type { NodeStatus } from "@revoada/builtin-services/internal/client";
import { isFabricError } from "@revoada/fabric";
import { eventually, until } from "@revoada/harness";
import { DebianGuest, guestFiles } from "@revoada/harness/machines";
import { version } from "@revoada/host/internal/client";
import { describe, expect, test } from "vitest";
import { connectNode, type NodeClient } from "../../src/client.ts";
import { journalsOf } from "./journals.ts";
import { copyPackages } from "./packages.ts";
import { sharesCluster } from "./shared-cluster.ts";
import { untilReady } from "./test-node.ts";

/** `.ci/install` puts it there. */
const previousTree = "/opt/guests/previous";
const previousRelease = "0.4.0";
const previous = `/opt/node --conditions=@revoada/source ${previousTree}/apps/node/src/main.ts`;
const canRun = process.getuid?.() === 0 && existsSync(join(guestFiles, "previous/installed"));
/** Together they fit into one page of a list. */
const maxWritesEach = 300;
const install = "dpkg --install /mnt/revoada_*.deb";
const mainPid = "systemctl show --value --property MainPID revoada";

function workload(kind: string, seconds: number, spec: object = {}): object {
  const labels = { app: kind.toLowerCase() };
  const containers = [{ name: "main", command: ["/bin/sleep", String(seconds)] }];
  const template = { metadata: { labels }, spec: { containers } };
  const metadata = { name: labels.app, namespace: "default" };
  return { apiVersion: "apps/v1", kind, metadata, spec: { ...spec, selector: { matchLabels: labels }, template } };
}

let folder: string;
let guests: readonly [DebianGuest, DebianGuest, DebianGuest];
let programsAtFirst: readonly string[];

/** The data directories are in the folder that the guests share, so that the test reaches their sockets. */
const shared = (...names: readonly string[]): string => join(folder, "shared", ...names);

async function ask<T>({ name }: DebianGuest, call: (node: NodeClient) => Promise<T>): Promise<T> {
  await using node = await connectNode(shared(name));
  return await call(node);
}

const statusOf = (guest: DebianGuest): Promise<NodeStatus> => ask(guest, (node) => node.status());

function apply(guest: DebianGuest, object: object): Promise<unknown> {
  return ask(guest, ({ face }) => face.apply({ format: "json", body: Buffer.from(JSON.stringify(object)) }));
}

/** The machine, pid and command of each program. */
async function programs(): Promise<readonly string[]> {
  const script = `for path in /proc/[0-9]*; do echo "$HOSTNAME $path $(tr '\\0' ' ' <$path/cmdline)"; done 2>/dev/null`;
  const lists = await Promise.all(guests.map((guest) => guest.run(script)));
  return lists.flatMap((list) => list.split("\n")).filter((line) => /^\S+ \S+ \/bin\/sleep 1000/.test(line));
}

const awaitWholeCluster = () => untilReady(...guests.map(({ name }) => ({ directory: shared(name) })));

/** The first machine is also the switch. */
async function bootGuests(): Promise<void> {
  const [a, ...others] = guests;
  let switchPid = 0;
  await a.powerOn((pid) => {
    switchPid = pid;
    return a.run("ip link add hub address 02:00:00:00:00:11 up type bridge; ip address add 192.0.2.11/24 dev hub");
  });
  const plugIn = async (guest: DebianGuest, pid: number): Promise<void> => {
    const cable = `ip link add port${pid} master hub up type veth peer eth0 netns ${pid}`;
    await promisify(execFile)("nsenter", [`--target=${switchPid}`, "--net", ...cable.split(" ")]);
    await guest.run(`ip link set eth0 up; ip address add 192.0.2.${11 + guests.indexOf(guest)}/24 dev eth0`);
  };
  await Promise.all(others.map((guest) => guest.powerOn((pid) => plugIn(guest, pid))));
}

async function formPreviousCluster(): Promise<void> {
  const start = (guest: DebianGuest, entrance: object): Promise<string> => {
    const { name } = guest;
    const listen = `192.0.2.${11 + guests.indexOf(guest)}:7400`;
    const settings = { name, dataDir: `/mnt/${name}`, listen, processes: "on", containers: "off", ...entrance };
    writeFileSync(shared(`${name}.yaml`), JSON.stringify(settings));
    return guest.run(`${previous} service install --config /mnt/${name}.yaml`);
  };
  const [a, ...others] = guests;
  await start(a, { bootstrap: true });
  await until("the join token", () => existsSync(shared("a", "join-token")));
  await Promise.all(others.map((guest) => start(guest, { join: "/mnt/a/join-token" })));
  await awaitWholeCluster();
}

/** Writes through each node in turn while `work` runs. Resolves with the names that were acknowledged. */
async function underWrites(work: Promise<unknown>): Promise<readonly string[]> {
  const finished = new AbortController();
  const acknowledged: string[] = [];
  const write = async (guest: DebianGuest): Promise<void> => {
    for (let count = 0; count < maxWritesEach && !finished.signal.aborted; count += 1) {
      const name = `${guest.name}-${count}`;
      try {
        await apply(guest, { apiVersion: "v1", kind: "ConfigMap", metadata: { name, namespace: "default" } });
        acknowledged.push(name);
      } catch (error) {
        if (!isFabricError(error)) throw error;
      }
      await pause(250);
    }
  };
  await Promise.all([work.finally(() => finished.abort()), ...guests.map(write)]);
  return acknowledged;
}

/** When the former daemon was told to stop and the present one started, on the clock that all guests share. */
async function lastRestart(guest: DebianGuest): Promise<{ readonly stoppedMs: number; readonly startedMs: number }> {
  const read = async (name: string): Promise<number> =>
    Number(await guest.run(`systemctl show --value --property ${name}TimestampMonotonic revoada`)) / 1000;
  return { stoppedMs: await read("ActiveExit"), startedMs: await read("ExecMainStart") };
}

describe.skipIf(!canRun)("a cluster of the previous release", () => {
  sharesCluster({
    start: async () => {
      folder = mkdtempSync(join(tmpdir(), "revoada-upgrade-"));
      mkdirSync(shared());
      const guestOf = (name: string) => new DebianGuest(name, join(folder, name), shared());
      guests = [guestOf("a"), guestOf("b"), guestOf("c")];
      await Promise.all([copyPackages(shared()), bootGuests().then(formPreviousCluster)]);
    },
    logs: () => journalsOf(guests),
    stop: async () => {
      for (const guest of guests) await guest.powerOff();
      rmSync(folder, { recursive: true, force: true });
    },
  });

  test("gets the package's unit, but no restart that the machine's policy forbids", async () => {
    const [a] = guests;
    const pid = await a.run(mainPid);
    await a.run("printf '#!/bin/sh\\nexit 101\\n' >/usr/sbin/policy-rc.d; chmod +x /usr/sbin/policy-rc.d");
    expect(await a.run(`${install}; rm /usr/sbin/policy-rc.d`)).toContain("the daemon was not restarted");
    expect(await a.run("systemctl cat revoada")).toContain("ExecStart=/usr/bin/revoada up --config /mnt/a.yaml\n");
    expect(await a.run(mainPid)).toBe(pid);
  });

  test("keeps a daemon running while another voter is down, and says why", async () => {
    const [a, , c] = guests;
    const pid = await a.run(mainPid);
    await c.run(`kill -STOP $(${mainPid})`);
    const isDegraded = ({ consensus, members }: NodeStatus): boolean =>
      consensus.quorum && members.some(({ name, state }) => name === "c" && state === "failed");
    await expect.poll(() => statusOf(a)).toSatisfy(isDegraded);
    await expect(a.run("revoada service upgrade --timeout 1s")).rejects.toThrow(
      /NODE_UPGRADE_DEFERRED.* quorum.* voter c is down/,
    );
    expect(await a.run(mainPid)).toBe(pid);
    await c.run(`kill -CONT $(${mainPid})`);
    await awaitWholeCluster();
  });

  test("with one upgraded node shows each member's release, and what waits", async () => {
    const [a] = guests;
    await apply(a, workload("DaemonSet", 100_001));
    await apply(a, workload("StatefulSet", 100_002, { replicas: 3, podManagementPolicy: "Parallel" }));
    await expect.poll(programs).toHaveLength(6);
    programsAtFirst = await programs();
    expect(await a.run("revoada service upgrade")).toContain(`this node runs ${version}`);
    await awaitWholeCluster();
    const { members, upgrade, admin } = await statusOf(a);
    const releases = Object.fromEntries(members.map((member) => [member.name, member.version]));
    expect(releases).toEqual({ a: version, b: previousRelease, c: previousRelease });
    // Until `pnpm release` has run, the tree has the number of the previous release.
    const behind = ["b", "c"].filter((name) => releases[name] !== version);
    const awaited = behind.map((name) => `${name} (${previousRelease})`).join(", ");
    expect(upgrade?.summary).toEqual(behind.length === 0 ? undefined : expect.stringContaining(`waits for ${awaited}`));
    const metrics = await a.run(`curl --silent http://${admin}/metrics`);
    expect(metrics).toContain(`revoada_member_info{member="b",version="${previousRelease}"} 1`);
    expect(metrics).toContain(`revoada_upgrade_pending_members ${behind.length}`);
    expect(await a.run("revoada service upgrade")).toBe(`this node runs ${version}\n`);
  });

  test("that gets the package on all machines at once restarts them in turn, and loses no write and no program", async () => {
    const outputs = Promise.all(guests.map((guest) => guest.run(install)));
    const acknowledged = await underWrites(outputs);
    for (const output of await outputs) expect(output).toMatch(/restarting the daemon[^]*this node runs/);
    const restarts = (await Promise.all(guests.map(lastRestart))).toSorted((x, y) => x.stoppedMs - y.stoppedMs);
    for (const place of [1, 2])
      expect(restarts[place]!.stoppedMs).toBeGreaterThan(restarts[place - 1]!.startedMs + 2000);
    await awaitWholeCluster();
    expect(acknowledged.length).toBeGreaterThan(10);
    for (const guest of guests) {
      const { items } = await ask(guest, ({ face }) => face.list({ kind: "ConfigMap" }));
      expect(
        items.map(({ ref }) => ref.name),
        "lost write",
      ).toEqual(expect.arrayContaining([...acknowledged]));
      await eventually(async () => {
        const { members, upgrade } = await statusOf(guest);
        expect(members.map((member) => member.version)).toEqual([version, version, version]);
        expect(upgrade).toBeUndefined();
      });
    }
    expect(await programs()).toEqual(programsAtFirst);
  });

  test("starts new programs afterwards, beside the old ones", async () => {
    await apply(guests[0], workload("Deployment", 100_003, { replicas: 3 }));
    await expect.poll(programs).toHaveLength(9);
    expect(await programs()).toEqual(expect.arrayContaining([...programsAtFirst]));
  });

  test("keeps its daemon under settings that would not start, an older program, and an installation without systemd", async () => {
    const [, b] = guests;
    const pid = await b.run(mainPid);
    const settings = readFileSync(shared("b.yaml"), "utf8");
    writeFileSync(shared("b.yaml"), settings.replace("{", '{"faces": ["face-that-is-gone"],'));
    await expect(b.run("revoada service upgrade")).rejects.toThrow(/NODE_UPGRADE_DEFERRED[^]*face-that-is-gone/);
    writeFileSync(shared("b.yaml"), settings);
    const older = `cp -al /usr/lib/revoada/package /opt/older
      sed -i 's/"${version}"/"0.3.9"/' /opt/older/node_modules/@revoada/host/package.json
      /opt/older/revoada service upgrade`;
    await expect(b.run(older)).rejects.toThrow(/NODE_UPGRADE_DEFERRED.*0\.3\.9.*--allow-downgrade/);
    const withoutSystemd = "mount -t tmpfs run /run; /var/lib/dpkg/info/revoada.postinst configure";
    expect(await b.run(`unshare --mount sh -ec '${withoutSystemd}'`)).toContain("from its next start");
    expect(await b.run(mainPid)).toBe(pid);
  });

  test("loses the programs and the unit of a machine whose package is purged, but not its data", async () => {
    const c = guests[2];
    const key = readFileSync(shared("c", "identity.key"));
    await c.run("dpkg --purge revoada; [ ! -e /etc/systemd/system/revoada.service ]");
    expect((await programs()).filter((line) => line.startsWith("c "))).toEqual([]);
    expect(await c.run(mainPid)).toBe("0\n");
    expect(readFileSync(shared("c", "identity.key"))).toEqual(key);
  });
});
