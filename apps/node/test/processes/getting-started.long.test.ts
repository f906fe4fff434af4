/**
 * Types the handbook and the page of the first Deployment into empty Debian machines, block by block. A visitor on another machine judges the app.
 * Gitea, PostgreSQL, Traefik and the S3 store are the real programs. Only the authority and the registries are stood in for.
 */
import { until } from "@revoada/harness";
import type { DebianGuest } from "@revoada/harness/machines";
import { describe, expect, test } from "vitest";
import { GiteaVisitor } from "./gitea-visitor.ts";
import { GuideMachines, homeWiring, type } from "./guide-machines.ts";
import { agreeing, GuidePage } from "./guide-page.ts";
import { Internet, storeVariables, whyNoInternet } from "./internet.ts";
import { sharesCluster } from "./shared-cluster.ts";

const obstacle = await whyNoInternet("weed");
if (obstacle !== undefined) process.stderr.write(`SKIPPED: the guides: ${obstacle}\n`);

const gettingStarted = new GuidePage("getting-started.md");
const deployment = new GuidePage("deployment.md");
const https = new GuidePage("https.md");
const compose = new GuidePage("compose.md");
const updates = new GuidePage("updates.md");
const backups = new GuidePage("backups.md");
const restore = new GuidePage("restore.md");
const deadMachine = new GuidePage("dead-machine.md");
const host = "git.example.org";
/** What the images with the tags 1.24 and 1.25 have. */
const oldVersion = "1.25.4";
const newVersion = "1.25.5";

let machines: GuideMachines;
let internet: Internet;
let visitor: GiteaVisitor;

const onWorkstation = (block: string) => type(machines.workstation, block);
const onEach = (guests: readonly DebianGuest[], block: string) => Promise.all(guests.map((one) => type(one, block)));
const anyMachine = () => machines.members.find(({ isOff }) => !isOff) as DebianGuest;
const visitWeb = () => machines.router.run("curl", "--fail", "--max-time", "10", "http://192.0.2.100");

/** The machine whose node a line of a table names. */
function machineIn(line: string): DebianGuest {
  const named = machines.members.find(({ name }) => name === /\b(\w)-[0-9a-f]{6}\b/.exec(line)?.[1]);
  if (named === undefined) throw new Error(`no node in: ${line}`);
  return named;
}

/** The machines of the pods that run. */
async function podMachines(): Promise<readonly string[]> {
  const table = await onWorkstation("kubectl get pods --output wide --request-timeout 5s");
  return (table.match(/1\/1 +Running .*/g) ?? [])
    .map((line) => machineIn(line.replace(/.*Running/, "")).name)
    .toSorted();
}

/** At the first attempt, this version answers, has every acknowledged record, and takes another. */
async function expectServed(version: string): Promise<void> {
  await visitor.write();
  expect(await visitor.read()).toMatchObject({ version });
  expect(await visitor.takeLost(), "lost write").toEqual([]);
}

/** Puts in place what a user has or downloads, apart from what the pages install. */
async function prepare(): Promise<void> {
  machines = new GuideMachines(homeWiring, { isEmpty: true });
  await machines.start();
  internet = await Internet.start(machines);
  const run = (...command: readonly string[]) => machines.router.run(...command);
  visitor = new GiteaVisitor(run, `https://${host}`, internet.pebble.rootFile);
}

describe.skipIf(obstacle !== undefined)("the guides", () => {
  sharesCluster({ start: prepare, logs: () => machines.logs(), stop: () => machines[Symbol.asyncDispose]() });

  test("the package is copied to three empty machines, and installs", async () => {
    await onWorkstation(gettingStarted.next("in the clone"));
    await onEach(machines.members, gettingStarted.next("on each machine"));
  });

  test("init and the line that it prints form a cluster", async () => {
    const { a, b, c } = machines;
    const token = /^revoada join (rvd1\S+)/m.exec(await type(a, gettingStarted.next("on the first machine")));
    const joinLine = gettingStarted.next("on the other two").replace("rvd1…", token?.[1] ?? "");
    expect(token?.input).toContain(joinLine);
    await onEach([b, c], joinLine);
    await type(a, gettingStarted.next("on any machine, after the joins"));
  });

  test("the app runs on all three, and answers at one address", async () => {
    await onWorkstation(gettingStarted.next("on the workstation, as root"));
    // As the page says, Debian 12's Compose is too old.
    if ((await onWorkstation("cat /etc/debian_version")).startsWith("12")) await machines.download("docker-compose");
    else await onWorkstation("apt install -y --no-install-recommends docker-compose");
    await onWorkstation(gettingStarted.next("on the workstation"));
    expect(await onWorkstation(deployment.next("on the workstation"))).toContain("hello from web-");
    expect(await visitWeb()).toContain("hello from web-");
    expect(await podMachines()).toEqual(["a", "b", "c"]);
  });

  test("the cluster's page opens through ssh, and the app keeps running", async () => {
    const face = gettingStarted.inline("- package:");
    await type(
      machines.a,
      `sed -i -E '/^faces:/ { n; s/^( *)- /\\1${face}\\n&/ }' /etc/revoada.yaml; ${gettingStarted.inline("systemctl")}`,
    );
    const login = gettingStarted.inline("ssh -L");
    const link = /^http\S+/m.exec(await onWorkstation(`${login} ${gettingStarted.inline("revoada ui")}`))?.[0];
    const open = `curl --fail --silent --retry 20 --retry-delay 1 --retry-connrefused '${link}'`;
    expect(await onWorkstation(`${login} -N & trap "kill $!" EXIT; ${open}`)).toContain("<title>");
    expect(await visitWeb()).toContain("hello from web-");
  });

  test("the app and kubectl outlive the holder of the address, which rejoins when it boots", async () => {
    expect(await type(machines.b, deployment.next("on any machine, before the loss"))).toMatch(/survives/);
    const list = await type(machines.c, deployment.next("on any machine"));
    const lost = machineIn(/192.0.2.100 .*/.exec(list)?.[0] ?? list);
    expect(await machines.holdersOf("192.0.2.100"), "two holders").toEqual([lost]);
    await machines.pullPlug(lost);
    expect(await onWorkstation(deployment.next("on the workstation again"))).toContain("hello from web-");
    await expect.poll(async () => (await podMachines()).filter((name) => name !== lost.name)).toHaveLength(3);
    expect(await visitWeb()).toContain("hello from web-");
    await machines.plugIn(lost);
    await type(lost, deployment.next("on that machine"));
    expect((await onWorkstation("kubectl get nodes")).match(/ Ready /g)).toHaveLength(3);
  });

  test("doctor passes, and the first two pages have no other block", async () => {
    const report = await type(machines.a, gettingStarted.next("on any machine, at any time"));
    expect(report).toMatch(/ok +standby[^]*ok +containers +containerd \d[^]*node/);
    expect([...gettingStarted.rest, ...deployment.rest]).toEqual([]);
  });

  test("the cluster gets Traefik and an account with the authority", async () => {
    await onEach(machines.members, https.next("on each machine"));
    const output = await type(machines.b, https.next("on any machine"));
    const address = /^(192\.0\.2\.\d+) .*traefik/m.exec(output)?.[1];
    expect(address, output).toBeDefined();
    await internet.pebble.addRecord(host, address as string);
    await expect(visitor.read()).rejects.toThrow("curl: (");
  });

  test("when up says that the app is up, a visitor can use it", async () => {
    await onWorkstation(`mkdir gitea; cat >gitea/compose.yaml <<'END'\n${compose.next("gitea/compose.yaml")}END`);
    const output = await onWorkstation(compose.next("on the workstation"));
    await visitor.install();
    await expectServed(oldVersion);
    expect(output).toContain(`\ngitea is up\nhttps://${host}\n`);
    expect(output).not.toContain("warning");
  });

  test("max-loss is set without a restart", async () => {
    expect(await onWorkstation(compose.next("on the workstation"))).toMatch(/max-loss of 60s[^]*^web: .*unchanged/m);
  });

  test("ps, logs, exec and convert show the app", async () => {
    const output = await onWorkstation(compose.next("on the workstation"));
    expect(output).toMatch(/^web .* running[^]*^web \| .*Gitea version: 1[^]*^kind: Deployment/m);
    expect(await onWorkstation("cat dump.sql")).toMatch(/^COPY public.package_version .*\n1\t/m);
    await expectServed(oldVersion);
  });

  test("after an update the new version answers, with every record", async () => {
    await visitor.writeDuring(async () => {
      expect(await onWorkstation(updates.next("on the workstation"))).toMatch(/^db: .*unchanged[^]*^gitea is up/m);
      await expectServed(newVersion);
    });
  });

  test("after a rollback the old version answers without later records, and after its undo the new one with them", async () => {
    const { record } = await visitor.write();
    const { records } = await visitor.read();
    expect(await onWorkstation(updates.next("on the workstation"))).toMatch(/^gitea is up/m);
    const earlier = await visitor.read();
    expect(earlier.version).toBe(oldVersion);
    expect(earlier.records).toEqual(expect.arrayContaining([1, 2]));
    expect(earlier.records).not.toContain(record);
    expect(await onWorkstation(updates.next("on the workstation"))).toMatch(/^gitea is up/m);
    expect(await visitor.read(), "lost write").toMatchObject({ version: newVersion, records });
  });

  test("a restore from S3 brings back the records of its backup, and no later one", async () => {
    await Promise.all([type(machines.c, backups.next("on any machine")), internet.startStore()]);
    await visitor.write();
    await machines.c.run(`rm -r /mnt/backups; printf '${storeVariables}' >s3.env`);
    await type(machines.c, backups.next("on any machine, for S3"));
    const later = await visitor.write();
    const output = await type(machines.a, agreeing(restore.next("on any machine")));
    await visitor.read();
    expect(output).toMatch(/^restored namespace gitea [^]*^gitea +answering +https:/m);
    expect(await visitor.takeLost(), "lost write").toEqual([later]);
    await expectServed(newVersion);
  });

  test("after a pulled plug the app answers at its name, with every record older than the stated loss", async () => {
    const listVolumes = deadMachine.next("on any machine");
    const first = await visitor.write();
    const { copiedMs, cutMs } = await visitor.writeDuring(async () => {
      const copy = await until("a copy that has a record of this test", async () => {
        const askedMs = performance.now();
        const [line = "", ageSeconds] = /^gitea\/data .*\((\d+) s\)/m.exec(await type(machines.a, listVolumes)) ?? [];
        const atMs = askedMs - 1000 * Number(ageSeconds);
        return atMs > first.atMs ? { atMs, primary: machineIn(line) } : undefined;
      });
      await machines.pullPlug(copy.primary);
      const pulledMs = performance.now();
      expect(await onWorkstation(deadMachine.next("on the workstation"))).toMatch(
        /Powered by Gitea[^]*^web .* running/m,
      );
      return { copiedMs: copy.atMs, cutMs: pulledMs };
    });
    const incidents = await type(anyMachine(), deadMachine.next("on a machine that is left"));
    const statedMs = 1000 * Number(/up to (\d+) s of writes lost/.exec(incidents)?.[1]);
    expect(statedMs, incidents).toBeLessThanOrEqual(60_000);
    const isPromised = ({ atMs }: { atMs: number }) => atMs < cutMs - statedMs || atMs < copiedMs || atMs > cutMs;
    expect((await visitor.takeLost()).filter(isPromised), "lost write").toEqual([]);
    await expectServed(newVersion);
  });

  test("the app keeps its records when the lost machine returns", async () => {
    const lost = machines.members.find(({ isOff }) => isOff) as DebianGuest;
    await machines.plugIn(lost);
    await type(lost, deadMachine.next("on that machine"));
    await type(lost, agreeing(deadMachine.inline("revoada volume discard")));
    await expectServed(newVersion);
  });

  test("down takes the app away, and the next up has its settings and records", async () => {
    await onWorkstation(compose.next("on the workstation"));
    await expect(visitor.read()).rejects.toThrow("curl: (");
    expect(await onWorkstation("revoada compose up")).toContain(`\ngitea is up\nhttps://${host}\n`);
    await expectServed(newVersion);
  });

  test("down --purge deletes the data, and only the blocks that need a DNS provider or other machines are left", async () => {
    await onWorkstation(agreeing(compose.next("on the workstation")));
    await expect(visitor.read()).rejects.toThrow("curl: (");
    // The leader, and then each node, may learn of the deletion after `down` has returned.
    await expect
      .poll(() => anyMachine().run("revoada volume ls"))
      .toMatch(/^no claims\n[^]*a pool of gitea\/data that nothing uses[^]*revoada volume discard --pool/);
    expect([https, compose, updates, backups, restore, deadMachine].flatMap(({ rest }) => rest)).toEqual([
      https.find("on any machine, without port 80"),
      expect.stringMatching(/^error BACKUP_REFUSED/),
      restore.find("on a new cluster"),
      expect.stringMatching(/^\$ revoada node remove/),
    ]);
  });
});
