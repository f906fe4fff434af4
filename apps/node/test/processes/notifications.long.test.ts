import { spawnSync } from "node:child_process";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { program } from "@revoada/harness";
import { guestFiles } from "@revoada/harness/machines";
import type { TargetLine } from "@revoada/notify/internal";
import { expect, test } from "vitest";
import { revoada } from "./cli.ts";
import { formedFleet, workspace } from "./daemons.ts";
import type { Daemon, Fleet } from "./fleet.ts";
import { hasMailServer, httpReceiver, mailServer } from "./receivers.ts";
import { untilReady } from "./test-node.ts";

const previousMain = join(guestFiles, "last-release/apps/node/src/main.ts");
const secret = "s3cret-of-a-target";

async function run(daemon: Daemon, ...words: string[]) {
  const result = await revoada(...words, "--data-dir", daemon.directory);
  expect(result.out + result.err).not.toContain(secret);
  return result;
}

async function must(daemon: Daemon, ...words: string[]): Promise<void> {
  const { code, out, err } = await run(daemon, ...words);
  expect(code, out + err).toBe(0);
}

async function add(daemon: Daemon, kind: string, url: string, ...flags: string[]): Promise<void> {
  const file = join(workspace(), "url");
  writeFileSync(file, `${url}\n`);
  await must(daemon, "notify", "add", kind, "--url-file", file, ...flags);
}

async function queued(daemon: Daemon): Promise<readonly number[] | undefined> {
  const { code, out } = await run(daemon, "notify", "list", "-o", "json");
  return code === 0 ? (JSON.parse(out).targets as TargetLine[]).map((target) => target.queued) : undefined;
}

async function tryMailServers(daemon: Daemon, { ports, mails }: Awaited<ReturnType<typeof mailServer>>): Promise<void> {
  const outcomes = {
    [`smtps://me:${secret}@127.0.0.1:${ports.tls}`]: "delivered",
    [`smtp+plain://127.0.0.1:${ports.plain}`]: "delivered",
    [`smtp://me:${secret}@127.0.0.1:${ports.plain}`]: "refused STARTTLS",
    [`smtp://me:${secret}@localhost:${ports.starttls}`]: "cert",
    [`smtp://me:not-${secret}@127.0.0.1:${ports.starttls}`]: "refused the user or password with SMTP 535",
  };
  for (const [url, outcome] of Object.entries(outcomes)) {
    await add(daemon, "smtp", url, "--to", "me@example.org");
    const code = outcome === "delivered" ? 0 : 1;
    expect(await run(daemon, "notify", "test")).toMatchObject({ code, out: expect.stringContaining(outcome) });
    await must(daemon, "notify", "remove", "smtp");
  }
  const mail = { to: ["me@example.org"], subject: "Revoada: test message" };
  await expect.poll(() => mails).toMatchObject([mail, mail]);
  mails.length = 0;
}

/** Adds the targets while only one follower has this release, and then upgrades the others. */
async function upgradeWithTargets(fleet: Fleet, smtp: Awaited<ReturnType<typeof mailServer>>) {
  const upgrade = async (daemon: Daemon): Promise<void> => {
    await daemon.stop();
    Object.assign(daemon.host, { program });
    await fleet.restart(daemon);
    await untilReady(...fleet.daemons);
  };
  const { daemon: leader } = await fleet.leader();
  const [first, second] = fleet.daemons.filter((one) => one !== leader) as [Daemon, Daemon];
  await upgrade(first);
  await expect.poll(() => queued(first)).toEqual([]);
  await tryMailServers(first, smtp);
  const [ntfy, webhook, heartbeat] = await Promise.all([httpReceiver(), httpReceiver(), httpReceiver()]);
  await add(first, "smtp", `smtp://me:${secret}@127.0.0.1:${smtp.ports.starttls}`, "--to", "me@example.org");
  await add(first, "ntfy", `${ntfy.url}/${secret}`);
  await add(first, "webhook", `${webhook.url}/hooks/${secret}`);
  await add(first, "heartbeat", `${heartbeat.url}/${secret}`);
  await expect.poll(() => heartbeat.bodies).not.toEqual([]);
  await must(first, "notify", "remove", "heartbeat");
  await must(first, "encryption", "rotate");
  await upgrade(second);
  await upgrade(leader);
  const titles = () => ({
    smtp: smtp.mails.map(({ subject }) => subject.replace("Revoada: ", "")),
    ntfy: ntfy.bodies.map((body) => JSON.parse(body).title.replace("Revoada: ", "")),
    webhook: webhook.bodies.map((body) => JSON.parse(body).revoada.title),
  });
  return { webhook, titles };
}

test.skipIf(!hasMailServer || !existsSync(previousMain))(
  "each target gets each message once through a pulled plug, a lost quorum and its own outage, and none for an upgrade or a restore",
  async () => {
    const directory = workspace();
    const smtp = await mailServer(workspace(), secret);
    const fleet = await formedFleet({
      directory,
      size: 3,
      program: [process.execPath, "--conditions=@revoada/source", previousMain],
      hostOf: () => ({ environment: { SSL_CERT_FILE: smtp.certificate } }),
    });
    const { webhook, titles } = await upgradeWithTargets(fleet, smtp);
    const expectTitles = (ofOthers: string[], ofWebhook: string[]) =>
      expect.poll(titles).toEqual({ smtp: ofOthers, ntfy: ofOthers, webhook: ofWebhook });

    webhook.close();
    const { daemon: victim } = await fleet.leader();
    await victim.cutPower();
    const lost = `${victim.name} is lost, and the cluster needs you`;
    await expectTitles([lost], []);
    expect(smtp.mails[0]?.text).toContain(`revoada node remove ${victim.name} --gone`);
    const { daemon: sender } = await fleet.leader();
    const survivor = fleet.running().find((one) => one !== sender)!;
    const health = async () => (await run(survivor, "health")).out;
    await expect.poll(health).toContain("cannot notify webhook: connect ECONNREFUSED");
    await expect.poll(() => queued(survivor)).toEqual([0, 0, 1]);
    const snapshot = join(directory, "snapshot");
    await must(survivor, "snapshot", "save", snapshot);

    await sender.cutPower();
    const noQuorum = `quorum lost, as seen from ${survivor.name}`;
    await expectTitles([lost, noQuorum], []);
    const outage = () => JSON.parse(readFileSync(join(survivor.directory, "notify/outage.json"), "utf8"));
    await expect.poll(() => outage().delivered).toHaveLength(2);
    await survivor.cutPower();
    await webhook.open();
    await fleet.restart(survivor);
    await expectTitles([lost, noQuorum], [noQuorum]);

    await fleet.restart(sender);
    const ends = ["the quorum is back"];
    const expectEnds = () => expectTitles([lost, noQuorum, ...ends], [noQuorum, lost, ...ends]);
    await expectEnds();
    await fleet.restart(victim);
    ends.push(`${victim.name} is back`);
    await expectEnds();
    await expect.poll(health).not.toContain("cannot notify");

    await must(survivor, "snapshot", "restore", "--yes", snapshot);
    expect(await queued(survivor)).toEqual([0, 0, 0]);
    await must(survivor, "notify", "test");
    ends.push("test message");
    await expectEnds();
    // The logs, audit records, stores and the snapshot.
    await fleet.stopAll();
    expect(spawnSync("grep", ["-rl", secret, directory], { encoding: "utf8" })).toMatchObject({
      status: 1,
      stdout: "",
    });
  },
);

test("a leader without an uplink has one other voter send its heartbeat", async () => {
  // Each daemon has a proxy of its own as its uplink.
  const uplinks = await Promise.all([httpReceiver(), httpReceiver(), httpReceiver()]);
  const unused = [...uplinks];
  const fleet = await formedFleet({
    directory: workspace(),
    size: 3,
    hostOf: () => {
      const { url } = unused.shift()!;
      return { environment: { http_proxy: url, HTTP_PROXY: url, no_proxy: "", NO_PROXY: "" } };
    },
  });
  const { daemon: leader } = await fleet.leader();
  uplinks.find(({ url }) => url === leader.host.environment?.["http_proxy"])!.close();
  await add(leader, "heartbeat", `http://monitor.invalid/${secret}`);
  await expect.poll(() => uplinks.flatMap(({ bodies }) => bodies)).toHaveLength(1);
  expect(await run(leader, "notify", "test")).toMatchObject({ code: 1, out: expect.stringContaining("ECONNREFUSED") });
  expect((await run(leader, "health")).out).not.toContain("cannot notify");
});
