/** Uses each service through two nodes of a cluster that is being upgraded, so that its calls and records pass between their releases. */
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { AppsReport } from "@revoada/fabric";
import { eventually } from "@revoada/harness";
import { expect } from "vitest";

export interface Member {
  readonly name: string;
  readonly address: string;
  /** Of its loopback. No other machine listens on it. */
  readonly ownPort: number;
  /** Runs a command of the release that its daemon has, and returns the output. Rejects if it fails. */
  revoada(line: string): Promise<string>;
  apply(object: object): Promise<unknown>;
}

export interface Stage {
  /** Names what is made in this stage. */
  readonly name: string;
  readonly leader: Member;
  /** In a mixed cluster, it has the release that the leader lacks. */
  readonly follower: Member;
  /** The machines have it at `/mnt`. */
  readonly folder: string;
}

/** The program of a server that stands for the proxy and for the targets of notifications. Its argument is the machine's own port. */
export const receiver = `
  const { appendFileSync } = require("node:fs");
  for (const port of [80, Number(process.argv[2])])
    require("node:http").createServer((request, response) => {
      appendFileSync("/mnt/requests", request.headers.host + request.url + "\\n");
      response.end("ok");
    }).listen(port);`;

function requests({ folder }: Stage): readonly string[] {
  const path = join(folder, "requests");
  return existsSync(path) ? readFileSync(path, "utf8").split("\n") : [];
}

const json = async (member: Member, line: string): Promise<any> => JSON.parse(await member.revoada(`${line} -o json`));

/** The leader cannot reach the target, so it has the follower send the heartbeat. */
async function useNotifications(stage: Stage): Promise<void> {
  const { name, leader, follower, folder } = stage;
  const target = `127.0.0.1:${follower.ownPort}/${name}`;
  writeFileSync(join(folder, "url"), `http://${target}\n`, { mode: 0o600 });
  await follower.revoada(`notify add heartbeat --name ${name} --url-file ${folder}/url`);
  await expect.poll(() => requests(stage)).toContain(target);
  expect(await follower.revoada(`notify test ${name}`)).toContain("delivered");
  expect((await json(leader, "notify list")).targets).toMatchObject([{ name, kind: "heartbeat" }]);
  await leader.revoada(`notify remove ${name}`);
  expect((await json(follower, "notify list")).targets).toEqual([]);
}

/** The follower asks the leader, which sends another node to an address of its own. */
async function useApps(stage: Stage): Promise<void> {
  const { name, leader, follower } = stage;
  const host = `${name}.example.org`;
  const backend = { service: { name: "web", port: { number: 80 } } };
  await follower.apply({
    apiVersion: "networking.k8s.io/v1",
    kind: "Ingress",
    metadata: { name: "web", namespace: "default" },
    spec: { rules: [{ host, http: { paths: [{ path: "/", pathType: "Prefix", backend }] } }] },
    status: { loadBalancer: { ingress: [{ ip: leader.address }] } },
  });
  await follower.revoada("apps mute notes");
  await eventually(async () => {
    for (const member of [follower, leader]) {
      const { apps }: AppsReport = await json(member, "apps --check");
      const states = Object.fromEntries(apps.map((app) => [app.name, app.isMuted ? `${app.state}, muted` : app.state]));
      expect(states).toMatchObject({ daemonset: "up", statefulset: "running", notes: "running, muted" });
    }
    expect(requests(stage)).toContain(`${host}/`);
  });
  await leader.revoada("apps unmute notes");
}

/** A prediction asks each voter whether it can vote, and the leader lists the risks for all. */
async function useWhatIf({ leader, follower }: Stage): Promise<void> {
  for (const member of [leader, follower]) {
    const { predictions } = await json(member, `what-if ${member.name}`);
    expect(predictions).toMatchObject([{ quorum: { remains: true } }]);
  }
  const id = `volume/default/data-statefulset-0`;
  await eventually(() => follower.revoada(`risk accept ${id}`));
  expect((await json(leader, "risk list")).acceptedIds).toEqual([id]);
  await leader.revoada(`risk unaccept ${id}`);
  expect((await json(follower, "risk list")).risks).toContainEqual(expect.objectContaining({ id, isAccepted: false }));
}

/** A plan asks the machine whether it can reboot. */
async function useReboots({ leader, follower }: Stage): Promise<void> {
  await eventually(() => leader.revoada(`reboot ${follower.name} --dry-run --allow-downtime`));
  await eventually(() => follower.revoada(`reboot ${leader.name} --dry-run --allow-downtime`));
  await follower.revoada("reboot window 03:00-05:00 --time-zone UTC");
  expect((await json(leader, "reboot status")).window).toMatchObject({ hours: "03:00-05:00" });
  await leader.revoada("reboot window off");
}

/** Every machine has the primary or a standby of the claim `data-notes-0`. */
async function useStandbyVolume({ name, leader, follower }: Stage): Promise<void> {
  await eventually(async () => {
    const { volumes } = JSON.parse(await follower.revoada("volume ls --json"));
    const isFresh = { ageMs: expect.toSatisfy((ageMs?: number) => ageMs !== undefined && ageMs < 5_000) };
    expect(volumes.find((one: { name: string }) => one.name === "data-notes-0").copies).toMatchObject([
      isFresh,
      isFresh,
    ]);
  });
  await follower.revoada(`volume snapshot data-notes-0 --note ${name}`);
  expect(await leader.revoada("volume history data-notes-0")).toContain(name);
  expect(await leader.revoada("volume files data-notes-0")).toContain("rows");
  const verdict = await follower.revoada("volume verify data-notes-0");
  expect(verdict.match(/sound, and equal to the primary/g), verdict).toHaveLength(2);
}

/** A backup gathers the volumes of all machines. */
async function useBackups({ leader, follower }: Stage): Promise<void> {
  const { id } = await json(follower, "backup create");
  expect(await json(leader, "backup status")).toMatchObject({ success: { id }, isFailed: false });
}

async function useAuditLog({ leader, follower }: Stage): Promise<void> {
  for (const member of [leader, follower]) {
    const { nodes } = await json(member, "audit show --limit 1");
    expect(nodes).toMatchObject(Array.from({ length: 3 }, () => ({ anchor: expect.any(String) })));
  }
}

export async function useServices(stage: Stage): Promise<void> {
  // A backup or a point of history that is under way would be an obstacle to a reboot.
  await Promise.all([useNotifications, useApps, useWhatIf, useReboots, useAuditLog].map((use) => use(stage)));
  await useStandbyVolume(stage);
  await useBackups(stage);
  await stage.follower.revoada("https status");
}
