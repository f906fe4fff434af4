import { spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { revoada } from "./cli.ts";
import { Daemon, stableListen, workspace } from "./daemons.ts";

const survives = "survives the loss of any one machine";
const run = (daemon: Daemon, line: string) => revoada(...line.split(" "), "--data-dir", daemon.directory);
const outputOf = (daemon: Daemon, line: string) => expect.poll(async () => (await run(daemon, line)).out);

async function start(folder: string, name: string, ...flags: readonly string[]): Promise<Daemon> {
  const listen = flags.includes("--listen") ? [] : await stableListen();
  const daemon = new Daemon(join(folder, name), "--name", name, "--processes", "own-user", ...listen, ...flags);
  await daemon.until(({ state }) => state === "active" || state === "standby");
  return daemon;
}

async function deploy(daemon: Daemon, name: string, placement: object = {}): Promise<void> {
  const labels = { app: name };
  const template = { metadata: { labels }, spec: { containers: [{ name, command: ["sleep", "600"] }], ...placement } };
  const spec = { selector: { matchLabels: labels }, template };
  const file = join(workspace(), "app.json");
  writeFileSync(file, JSON.stringify({ apiVersion: "apps/v1", kind: "Deployment", metadata: { name }, spec }));
  await outputOf(daemon, `apply -f ${file}`).toContain(name);
  await outputOf(daemon, "get pods").toMatch(new RegExp(`${name}-\\S+ +1/1 +Running`));
}

test("a solo cluster that has grown to three names one command, and then survives its first machine", async () => {
  const folder = workspace();
  const founding = ["--bootstrap", "--strategy", "solo", ...(await stableListen())];
  const a = await start(folder, "a", ...founding);
  await deploy(a, "web");
  expect((await run(a, "risk accept quorum")).out).toBe("accepted: a is the only machine\n");
  const b = await start(folder, "b", "--join", join(a.directory, "join-token"));
  const c = await start(folder, "c", "--join", join(a.directory, "join-token"));
  await c.said(/only one voter.*run: revoada strategy apply homelab/);
  await outputOf(c, "status").toMatch(/not survive the loss of a [^]*on a, run: revoada strategy apply homelab$/m);

  expect(await run(a, "strategy apply homelab")).toMatchObject({ code: 0, err: "" });
  await outputOf(c, "status").toContain(survives);
  a.signal("SIGKILL");
  await a.ended();
  // If another node leads, its answer holds until it has noticed the loss.
  for (const node of [b, c])
    await node.until(({ members }) =>
      members.some(({ name, leader, status }) => name === "a" && (leader || status === "dead")),
    );
  expect((await run(b, "health")).out).not.toContain(survives);
  await outputOf(b, "get pods").toMatch(/1\/1 +Running.* [bc]$/m);
  await outputOf(b, "health").toContain("would not survive the loss of b or c");

  const again = await start(folder, "a", ...founding);
  await again.said(/remove strategy and topology/);
});

test("a new risk shows at once, fails no health check, and is accepted for all nodes", async () => {
  const folder = workspace();
  const a = await start(folder, "a", "--bootstrap");
  const token = join(a.directory, "join-token");
  const [b, c] = await Promise.all([start(folder, "b", "--join", token), start(folder, "c", "--join", token)]);
  await outputOf(a, "health").toContain(survives);
  const worker = await start(folder, "w", "--join", (await run(a, "token create --role worker")).out.trim());
  await deploy(a, "pinned", { nodeSelector: { "kubernetes.io/hostname": "b" } });
  expect((await run(c, "status")).out).not.toContain(survives);
  await expect
    .poll(() => run(c, "health"))
    .toMatchObject({ code: 0, out: expect.stringMatching(/without b, .*pinned/) });
  const { admin } = await c.status();
  const page = async (path: string) => (await fetch(`http://${admin}/${path}`)).text();
  await expect.poll(() => page("metrics")).toMatch(/next_loss{state="at-risk"} 1[^]*risks{accepted="false"} 1/);
  expect(await page("healthz")).not.toMatch(/risk|pinned/);

  const id = "program/deployment/default/pinned";
  await outputOf(worker, "status").toMatch(/loss of b .*\n(?!risk)/);
  expect((await run(worker, `risk accept ${id}`)).err).toContain("CLUSTER_NODE_RESTRICTED");
  // A busy voter may miss both questions. The quorum is then a risk too, until the next assessment.
  await expect.poll(async () => (await run(b, "risk accept other")).err).toContain('there is no risk "other"');
  await expect.poll(() => run(b, `risk accept ${id}`)).toMatchObject({ code: 0 });
  await expect
    .poll(() => run(c, "risk list"))
    .toMatchObject({ code: 0, out: expect.stringContaining(`${id} (accepted)`) });
  expect((await run(a, `risk unaccept ${id}`)).code).toBe(0);
  expect((await run(a, `risk unaccept ${id}`)).err).toContain("there is no accepted risk");
  expect((await run(c, "risk list")).code).toBe(1);
  expect((await run(worker, "leave --yes")).out).toContain("would not survive the loss of b ");
});

test("on one machine, an accepted quorum covers neither data without a backup nor a repository on its disk", async ({
  skip,
}) => {
  skip(spawnSync("restic", ["version"]).status !== 0, "needs restic");
  const folder = workspace();
  const a = await start(folder, "a", "--bootstrap", "--strategy", "solo");
  await outputOf(a, "risk accept quorum").toContain("accepted");
  const claim = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Mi" } } };
  const file = join(folder, "claim.json");
  writeFileSync(
    file,
    JSON.stringify({ apiVersion: "v1", kind: "PersistentVolumeClaim", metadata: { name: "data" }, spec: claim }),
  );
  await outputOf(a, `apply -f ${file}`).toContain("data");
  const volumes = [
    { name: "data", persistentVolumeClaim: { claimName: "data" } },
    { name: "photos", hostPath: { path: folder } },
  ];
  await deploy(a, "web", { volumes });
  await expect
    .poll(() => run(a, "health"))
    .toMatchObject({
      code: 0,
      out: expect.stringMatching(/no backup has the data of the claim default\/data[^]*no backup has the files/),
    });
  expect((await run(a, "risk accept backup/paths")).code).toBe(0);
  expect((await run(a, "risk list")).code).toBe(0);

  writeFileSync(join(folder, "password"), "a-long-test-password", { mode: 0o600 });
  const configure = `backup configure --repository ${join(folder, "backups")} --password-file ${join(folder, "password")}`;
  expect((await run(a, configure)).code).toBe(0);
  expect(await run(a, "backup create")).toMatchObject({ code: 0 });
  const { code, out } = await run(a, "risk list");
  expect(code).toBe(1);
  expect(out).toContain("without a, the backups would be lost too");
  expect(out).not.toContain("claim default/data");
});
