/** Three Debian machines run the last release, under units that it wrote, and change to the package while their apps and services are in use. */
import { execFile } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { promisify } from "node:util";
import type { NodeStatus } from "@revoada/builtin-services/internal/client";
import { isFabricError } from "@revoada/fabric";
import { deadlineMs, eventually, repository, until } from "@revoada/harness";
import { DebianGuest, guestFiles } from "@revoada/harness/machines";
import { version } from "@revoada/host/internal/client";
import { describe, expect, test } from "vitest";
import { connectNode, type NodeClient } from "../../src/client.ts";
import { captureIo } from "../helpers.ts";
import { journalsOf } from "./journals.ts";
import { copyPackages } from "./packages.ts";
import { sharesCluster } from "./shared-cluster.ts";
import { untilReady } from "./test-node.ts";
import { type Member, receiver, useServices } from "./upgrade-services.ts";

/** `.ci/install` puts it there. */
const previousTree = "/opt/guests/last-release";
const previousOnHost = join(guestFiles, "last-release");
const previousRelease: string = JSON.parse(readFileSync(join(repository, "tools/last-release.json"), "utf8")).version;
const previous = `/opt/node --conditions=@revoada/source ${previousTree}/apps/node/src/main.ts`;
const canRun = process.getuid?.() === 0 && existsSync(join(previousOnHost, "installed"));
/** Together they fit into one page of a list. */
const maxWritesEach = 300;
const install = "dpkg --install /mnt/revoada_*.deb";
const mainPid = "systemctl show --value --property MainPID revoada";

function workload(kind: string, seconds: number, spec: object = {}, name = kind.toLowerCase()): object {
  const labels = { app: name };
  const hasClaim = "volumeClaimTemplates" in spec;
  const writes = hasClaim ? "while date >>/data/rows; do sleep 1; done &" : "";
  const volumeMounts = hasClaim ? [{ name: "data", mountPath: "/data" }] : [];
  const containers = [
    { name: "main", command: ["/bin/sh", "-c", `${writes} exec /bin/sleep ${seconds}`], volumeMounts },
  ];
  const template = { metadata: { labels }, spec: { containers } };
  const metadata = { name, namespace: "default" };
  return { apiVersion: "apps/v1", kind, metadata, spec: { ...spec, selector: { matchLabels: labels }, template } };
}

function claimOf(storageClassName: string): object {
  const spec = { storageClassName, accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "32Mi" } } };
  return { volumeClaimTemplates: [{ metadata: { name: "data" }, spec }] };
}

/** Seven programs. Three write to local volumes, and one to a volume with a standby on each other machine. */
const apps: readonly object[] = [
  {
    apiVersion: "storage.k8s.io/v1",
    kind: "StorageClass",
    metadata: { name: "standby" },
    provisioner: "revoada.dev/standby",
    volumeBindingMode: "WaitForFirstConsumer",
    parameters: { copies: "2", interval: "2s" },
  },
  {
    apiVersion: "v1",
    kind: "Service",
    metadata: { name: "web" },
    spec: { selector: { app: "daemonset" }, ports: [{ port: 80 }] },
  },
  workload("DaemonSet", 100_001),
  workload("StatefulSet", 100_002, { replicas: 3, podManagementPolicy: "Parallel", ...claimOf("local-path") }),
  workload("StatefulSet", 100_004, claimOf("standby"), "notes"),
];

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

const isUpgraded = async (guest: DebianGuest): Promise<boolean> =>
  !(await guest.run(`tr '\\0' ' ' </proc/$(${mainPid})/cmdline`)).includes(previousTree);

async function leaderOf(): Promise<DebianGuest> {
  return until("a leader", async () => {
    const statuses = await Promise.all(guests.map(statusOf));
    return guests.find((_guest, place) => statuses[place]?.consensus.role === "leader");
  });
}

/** Its commands run in this process, which saves seconds for each. */
async function memberOf(guest: DebianGuest): Promise<Member> {
  const sources = join((await isUpgraded(guest)) ? repository : previousOnHost, "apps/node/src/cli");
  const { runCli } = await import(join(sources, "run.ts"));
  const { commands } = await import(join(sources, "commands.ts"));
  const place = guests.indexOf(guest);
  const revoada = async (line: string): Promise<string> => {
    const io = captureIo({ signal: AbortSignal.timeout(deadlineMs) });
    const code = await runCli([...line.split(" "), "--data-dir", shared(guest.name)], commands, io);
    // A report exits with 1 if it has bad news, which the caller judges.
    if (code !== 0 && !io.out().startsWith("{"))
      throw new Error(`${guest.name}: revoada ${line}: ${io.out()}${io.err()}`);
    return io.out();
  };
  return {
    name: guest.name,
    address: `192.0.2.${11 + place}`,
    ownPort: 8000 + place,
    revoada,
    apply: (object) => apply(guest, object),
  };
}

/** Uses the services through the leader and a follower, after which all replicas must have the same state and all programs their pids. */
async function exercise(name: string, isNew: { readonly leader: boolean; readonly follower: boolean }): Promise<void> {
  const leader = await leaderOf();
  const upgraded = await Promise.all(guests.map(isUpgraded));
  expect(upgraded[guests.indexOf(leader)]).toBe(isNew.leader);
  const follower = guests.find((guest, place) => guest !== leader && upgraded[place] === isNew.follower)!;
  await useServices({ name, leader: await memberOf(leader), follower: await memberOf(follower), folder: shared() });
  const hashes = await until("all replicas at one index", async () => {
    const all = await Promise.all(guests.map((guest) => ask(guest, (node) => node.stateHash())));
    return new Set(all.map(({ appliedIndex }) => appliedIndex)).size === 1 && all.map(({ hash }) => hash);
  });
  expect(new Set(hashes).size, "lost write").toBe(1);
  expect(await programs()).toEqual(programsAtFirst);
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

/** Writes through each node while `work` runs, and checks that each then has all that were acknowledged. */
async function underWrites(namespace: string, work: Promise<unknown>): Promise<void> {
  const finished = new AbortController();
  const acknowledged: string[] = [];
  const write = async (guest: DebianGuest): Promise<void> => {
    for (let count = 0; count < maxWritesEach && !finished.signal.aborted; count += 1) {
      const name = `${guest.name}-${count}`;
      try {
        await apply(guest, { apiVersion: "v1", kind: "ConfigMap", metadata: { name, namespace } });
        acknowledged.push(name);
      } catch (error) {
        if (!isFabricError(error)) throw error;
      }
      await pause(250);
    }
  };
  await Promise.all([work.finally(() => finished.abort()), ...guests.map(write)]);
  await awaitWholeCluster();
  expect(acknowledged.length).toBeGreaterThan(10);
  for (const guest of guests) {
    const { items } = await ask(guest, ({ face }) => face.list({ kind: "ConfigMap", namespace }));
    expect(
      items.map(({ ref }) => ref.name),
      "lost write",
    ).toEqual(expect.arrayContaining(acknowledged));
  }
}

/** When the former daemon was told to stop and the present one started, on the clock that all guests share. */
async function lastRestart(guest: DebianGuest): Promise<{ readonly stoppedMs: number; readonly startedMs: number }> {
  const read = async (name: string): Promise<number> =>
    Number(await guest.run(`systemctl show --value --property ${name}TimestampMonotonic revoada`)) / 1000;
  return { stoppedMs: await read("ActiveExit"), startedMs: await read("ExecMainStart") };
}

describe.skipIf(!canRun)("a cluster of the last release", () => {
  sharesCluster({
    start: async () => {
      folder = mkdtempSync(join(tmpdir(), "revoada-upgrade-"));
      mkdirSync(shared());
      const guestOf = (name: string) => new DebianGuest(name, join(folder, name), shared(), { hasLoopDevices: true });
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

  test("runs apps, and uses its services", async () => {
    const a = await memberOf(guests[0]);
    writeFileSync(shared("apps.json"), JSON.stringify({ apiVersion: "v1", kind: "List", items: apps }));
    await a.revoada(`apply -f ${shared("apps.json")}`);
    writeFileSync(shared("receiver.cjs"), receiver);
    await Promise.all(
      guests.map((guest, place) => guest.run(`systemd-run /opt/node /mnt/receiver.cjs ${8000 + place}`)),
    );
    writeFileSync(shared("password"), "a password for this test\n", { mode: 0o600 });
    await a.revoada(
      `backup configure --repository /mnt/backups --password-file ${shared("password")} --schedule @yearly --keep-last 5`,
    );
    await expect.poll(programs).toHaveLength(7);
    programsAtFirst = await programs();
    await exercise("before", { leader: false, follower: false });
  });

  test("with one upgraded node shows each member's release, and what waits", async () => {
    const [a] = guests;
    const output = a.run("revoada service upgrade");
    await underWrites("first-node", output);
    expect(await output).toContain(`this node runs ${version}`);
    const { members, upgrade, admin } = await statusOf(a);
    const releases = Object.fromEntries(members.map((member) => [member.name, member.version]));
    expect(releases).toEqual({ a: version, b: previousRelease, c: previousRelease });
    expect(upgrade?.summary).toContain(`waits for b (${previousRelease}), c (${previousRelease})`);
    const metrics = await a.run(`curl --silent http://${admin}/metrics`);
    expect(metrics).toContain(`revoada_member_info{member="b",version="${previousRelease}"} 1`);
    expect(metrics).toContain("revoada_upgrade_pending_members 2");
    expect(await a.run("revoada service upgrade")).toBe(`this node runs ${version}\n`);
  });

  test("serves all through an upgraded follower and a leader that is not", async () => {
    const leader = await leaderOf();
    const second = guests.slice(1).find((guest) => guest !== leader)!;
    await underWrites("second-node", second.run(install));
    await exercise("old-leader", { leader: false, follower: true });
  });

  test("serves all through an upgraded leader and a follower that is not", async () => {
    await underWrites("new-leader", (await leaderOf()).run("systemctl restart revoada").then(awaitWholeCluster));
    await exercise("new-leader", { leader: true, follower: false });
  });

  test("that gets the package on all machines at once restarts them in turn, and loses no write and no program", async () => {
    const outputs = Promise.all(guests.map((guest) => guest.run(install)));
    await underWrites("all-nodes", outputs);
    for (const output of await outputs) expect(output).toMatch(/restarting the daemon[^]*this node runs/);
    const restarts = (await Promise.all(guests.map(lastRestart))).toSorted((x, y) => x.stoppedMs - y.stoppedMs);
    for (const place of [1, 2])
      expect(restarts[place]!.stoppedMs).toBeGreaterThan(restarts[place - 1]!.startedMs + 2000);
    for (const guest of guests) {
      await eventually(async () => {
        const { members, upgrade } = await statusOf(guest);
        expect(members.map((member) => member.version)).toEqual([version, version, version]);
        expect(upgrade).toBeUndefined();
      });
    }
    expect(await programs()).toEqual(programsAtFirst);
  });

  test("serves all afterwards, and reads the first backup and the first point of history", async () => {
    await exercise("after", { leader: true, follower: true });
    const a = await memberOf(guests[0]);
    const { backups } = JSON.parse(await a.revoada("backup list -o json"));
    expect(backups).toMatchObject(Array.from({ length: 4 }, () => ({ state: "whole" })));
    await a.revoada(`backup verify ${backups[0].id}`);
    expect(await a.revoada("volume history data-notes-0")).toContain("before");
  });

  test("starts new programs afterwards, beside the old ones", async () => {
    await apply(guests[0], workload("Deployment", 100_003, { replicas: 3 }));
    await expect.poll(programs).toHaveLength(10);
    expect(await programs()).toEqual(expect.arrayContaining([...programsAtFirst]));
  });

  test("has data afterwards on which the last release does not start", async () => {
    const back = `mkdir /tmp/back; cp /mnt/a/node.rvd /mnt/a/identity.key /tmp/back
      timeout 60 ${previous} up --data-dir /tmp/back --listen 127.0.0.1:0`;
    await expect(guests[0].run(back)).rejects.toThrow("NODE_NEWER_FORMAT");
  });

  test("admits no new node of the last release afterwards", async () => {
    const late = `timeout 60 ${previous} up --data-dir /tmp/late --name late --listen 192.0.2.11:7410 --join /mnt/a/join-token`;
    await expect(guests[0].run(late)).rejects.toThrow("CLUSTER_RELEASE_TOO_OLD");
    expect((await statusOf(guests[0])).members).toHaveLength(3);
  });

  test("keeps its daemon under settings that would not start, an older program, and an installation without systemd", async () => {
    const [, b] = guests;
    const pid = await b.run(mainPid);
    const settings = readFileSync(shared("b.yaml"), "utf8");
    writeFileSync(shared("b.yaml"), settings.replace("{", '{"faces": ["face-that-is-gone"],'));
    await expect(b.run("revoada service upgrade")).rejects.toThrow(/NODE_UPGRADE_DEFERRED[^]*face-that-is-gone/);
    writeFileSync(shared("b.yaml"), settings);
    const older = `cp -al /usr/lib/revoada/package /opt/older
      sed -i 's/"version":"[^"]*"/"version":"0.3.9"/' /opt/older/node_modules/@revoada/host/package.json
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
