/** Types the page about one, two and three machines into empty Debian machines. A visitor on another machine judges the app. */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { eventually, until } from "@revoada/harness";
import { type DebianGuest, type ImageRecipe, Visitor } from "@revoada/harness/machines";
import { whyNoStandbyVolumes } from "@revoada/standby/internal";
import { describe, expect, test } from "vitest";
import { GuideMachines, homeWiring, type, whyNoGuideMachines } from "./guide-machines.ts";
import { agreeing, GuidePage } from "./guide-page.ts";
import { sharesCluster } from "./shared-cluster.ts";

const obstacle = whyNoGuideMachines("docker-compose") ?? (await whyNoStandbyVolumes());
if (obstacle !== undefined) process.stderr.write(`SKIPPED: the page about machines: ${obstacle}\n`);

const page = new GuidePage("machines.md");
/** A finding of `doctor`, but for the clock and the disk, which are the host's. */
const complaint = /^(warning|failed) +(?!clock|sync)[a-z]+  /m;
const appUrl = "http://192.0.2.101";

/** The protocol of a `Visitor`, with a file for each record. */
const notesPage = `#!/bin/sh -e
  if [ "$REQUEST_METHOD" = POST ]; then
    number=$(head -c "$CONTENT_LENGTH" | tr -cd 0-9)
    echo $number | dd of=/data/$number conv=fsync 2>/dev/null
    answer="stored $number"
  else
    answer='{"version": "'$VERSION'", "records": ['$(echo $(cat /data/[0-9]* 2>/dev/null) | tr ' ' ,)']}'
  fi
  printf 'Content-Type: text/plain\\r\\n\\r\\n%s\\n' "$answer"\n`;

const notesImage: ImageRecipe = {
  name: "docker.io/library/notes:1",
  config: { Cmd: ["httpd", "-f", "-p", "8080", "-h", "/www"], StopSignal: "SIGKILL" },
  populate(root) {
    mkdirSync(join(root, "www/cgi-bin"), { recursive: true });
    writeFileSync(join(root, "www/cgi-bin/index.cgi"), notesPage, { mode: 0o755 });
  },
};

const project = `services:
  web: { image: "notes:1", restart: always, ports: ["80:8080"], volumes: ["files:/data"], environment: { VERSION: "\${VERSION}" } }
volumes: { files: {} }`;

let machines: GuideMachines;
let visitor: Visitor;
let joinToken = "";
let startsWithoutCable = false;

const onWorkstation = (block: string) => type(machines.workstation, block);
const install = (guest: DebianGuest) => type(guest, "apt update; apt install -y /mnt/revoada_*.deb");
const joinAs = (guest: DebianGuest, place: string) => type(guest, page.next(place).replace("rvd1…", joinToken));
const tokenIn = (output: string) => /rvd1\S+/.exec(output)?.[0] ?? "";

/** At the first attempt, the app answers, has every acknowledged record, and takes another. */
async function expectServed(): Promise<void> {
  await visitor.write();
  expect(await visitor.takeLost(), "lost write").toEqual([]);
}

/** Waits until a standby has all acknowledged records. Resolves with the machine of the app. */
async function awaitCopy(asked: DebianGuest): Promise<DebianGuest | undefined> {
  const { atMs } = await visitor.write();
  return eventually(async () => {
    const askedMs = performance.now();
    const table = await asked.run("revoada volume ls");
    const [line = "", ageSeconds] = /^notes\/data .*\((\d+) s\)/m.exec(table) ?? [];
    expect(askedMs - 1000 * (Number(ageSeconds) + 1), table).toBeGreaterThan(atMs);
    return machines.members.find(({ name }) => name === /\b(\w)-[0-9a-f]{6}\b/.exec(line)?.[1]);
  });
}

async function awaitApp(): Promise<void> {
  const request = ["curl", "--silent", "--fail", "--max-time", "1", appUrl];
  await until("the app", () => machines.router.run(...request).catch(() => undefined));
}

/** Switches the router's end of the cable, so the machine keeps its address and routes. */
async function setCable(guest: DebianGuest, state: "up" | "down"): Promise<void> {
  const index = /@if(\d+)/.exec(await guest.run("ip link show eth0"))?.[1];
  const port = new RegExp(`^${index}: (\\w+)`, "m").exec(await machines.router.run("ip", "link"))?.[1];
  await machines.router.run("ip", "link", "set", String(port), state);
}

/** The board is the machine `c`. Unlike the other guests, it has no containerd. */
async function prepare(): Promise<void> {
  machines = new GuideMachines(async (guest, host) => {
    await homeWiring(guest, host);
    if (startsWithoutCable) await setCable(guest, "down");
  });
  await machines.start(notesImage);
  const { a, b, c, workstation } = machines;
  visitor = new Visitor((...command) => machines.router.run(...command), appUrl, "/etc/ssl/certs/ca-certificates.crt");
  await machines.download("docker-compose");
  await c.run("cp /mnt/revoada_*.deb .; systemctl mask --now containerd; rm -f /usr/bin/containerd");
  await Promise.all([a, b, workstation].map(install));
  await onWorkstation(`mkdir notes; cd notes; echo VERSION=1 >.env; cat >compose.yaml <<'END'\n${project}\nEND`);
}

describe.skipIf(obstacle !== undefined)("the page about machines", () => {
  sharesCluster({ start: prepare, logs: () => machines.logs(), stop: () => machines[Symbol.asyncDispose]() });

  test("an owner who has begun a cluster of three is told how to go on alone, and gets the app of the page", async () => {
    const init = page.next("on the first machine");
    const advice = page.inline("revoada strategy apply solo");
    expect(await type(machines.a, init.replace("--strategy solo ", ""))).toContain(advice);
    await type(machines.a, advice);
    joinToken = tokenIn(await type(machines.a, init));
    await onWorkstation("ssh root@192.0.2.11 revoada kubeconfig >~/kubeconfig; export KUBECONFIG=~/kubeconfig");
    expect(await onWorkstation(page.next("on the workstation"))).toContain(appUrl);
    await awaitApp();
    await expectServed();
  });

  test("a second machine is told of the voter, and gets a copy of the data", async () => {
    expect(await joinAs(machines.b, "on the second machine")).toContain("--vote-only");
    await awaitCopy(machines.a);
    expect(await onWorkstation(page.next("on the workstation"))).toContain("unchanged");
    await awaitApp();
    await expectServed();
  });

  test("after the loss of the first of two, a recovery brings the app back with its records", async () => {
    const { a, b } = machines;
    await onWorkstation("kubectl create secret generic kept --from-literal word=intact");
    expect(await awaitCopy(a)).toBe(a);
    await machines.pullPlug(a);
    await expect.poll(() => b.run("revoada health").catch(String)).toContain("no quorum");
    await expect(type(b, "revoada recover --lost-majority")).rejects.toThrow("add --data-dir /var/lib/revoada");
    await type(b, agreeing(page.next("on the second machine")));
    await awaitApp();
    await expectServed();
    expect(await onWorkstation("kubectl get secret kept --output jsonpath={.data.word} | base64 -d")).toBe("intact");
  });

  test("the lost machine is reset, joins again and becomes the standby", async () => {
    const { a, b } = machines;
    startsWithoutCable = true;
    await machines.plugIn(a);
    startsWithoutCable = false;
    await type(a, agreeing(page.next("on the lost machine")));
    await setCable(a, "up");
    joinToken = tokenIn(await type(b, page.inline("revoada token create")));
    await joinAs(a, "on the lost machine, with its cable");
    expect(await awaitCopy(b)).toBe(b);
    await expectServed();
  });

  test("a board without containerd joins with no warning, and the cluster then survives any loss", async () => {
    const { b, c } = machines;
    joinToken = tokenIn(await type(b, page.inline("revoada token create")));
    await visitor.writeDuring(async () => {
      expect(await joinAs(c, "on the board")).not.toMatch(complaint);
      expect(await type(b, page.next("on the machine that votes"))).toContain("survives");
    });
    await expectServed();
    await expect.poll(() => c.run("revoada health").catch(String)).toMatch(/^condition +healthy[^]*survives/);
    expect(await type(c, "revoada doctor")).not.toMatch(complaint);
    expect(await type(c, "revoada status")).toMatch(/^node .*\(vote-only, active, voter\)[^]*^duties +none/m);
    expect(await onWorkstation("kubectl get nodes")).toMatch(/^c-\w+ +Ready +vote-only /m);
  });

  test("backups need no repository and no restic on the board", async () => {
    const { b, c } = machines;
    await type(
      b,
      "mkdir /srv/backups; echo secret >password; revoada backup configure --repository /srv/backups --password-file password",
    );
    await type(c, "revoada backup create");
    expect(await type(c, "revoada backup status")).not.toMatch(/\bc-[0-9a-f]{6}/);
  });

  test("without the app's machine, the other and the board serve it, update it, and take that machine back", async () => {
    const { a, b, c } = machines;
    expect(await awaitCopy(c)).toBe(b);
    await machines.pullPlug(b);
    await awaitApp();
    await expectServed();
    expect(await onWorkstation("echo VERSION=2 >.env; revoada compose up")).not.toContain("needs three");
    await awaitApp();
    expect(await visitor.read()).toMatchObject({ version: "2" });
    expect(await type(c, "revoada status")).toMatch(/^consensus +follower[^]*^duties +none/m);
    await machines.plugIn(b);
    await type(b, "revoada wait");
    expect(await awaitCopy(a)).toBe(a);
    await expectServed();
  });

  test("the other machine can be lost in turn", async () => {
    const { a, b } = machines;
    await awaitCopy(b);
    await machines.pullPlug(a);
    await awaitApp();
    await expectServed();
    await machines.plugIn(a);
    await type(a, "revoada wait");
    expect(await awaitCopy(a)).toBe(b);
  });

  test("the loss of the board costs the visitor nothing", async () => {
    const { a, c } = machines;
    await machines.pullPlug(c);
    await until("the eviction of the board", async () => {
      await expectServed();
      return /failed +vote-only/.exec(await a.run("revoada status")) ?? undefined;
    });
    await machines.plugIn(c);
    await type(c, "revoada wait");
    await expectServed();
  });

  test("a third machine joins and gets the board's vote, and the page has no other block", async () => {
    const { a, c } = machines;
    await expect(type(c, "revoada leave")).rejects.toThrow("CLUSTER_LEAVE_REFUSED");
    const third = await machines.add("d");
    await install(third);
    await visitor.writeDuring(async () => {
      expect(await joinAs(third, "on the third machine")).toContain("run revoada leave there");
      await type(c, page.next("on the board"));
      await type(third, "revoada wait");
    });
    await expectServed();
    expect((await type(a, "revoada status")).match(/ active +master +voter/g)).toHaveLength(3);
    expect(page.rest).toEqual([]);
  });
});
