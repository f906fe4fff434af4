import { createHash } from "node:crypto";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { eventually, pathOf, program } from "@revoada/harness";
import { testImage, whyNoContainers } from "@revoada/harness/machines";
import { afterEach, describe, expect, test } from "vitest";
import { stringify } from "yaml";
import { ContainerCluster, routerAddress } from "./container-cluster.ts";
import { sharesCluster } from "./shared-cluster.ts";
import { buildTraefikImage, manifestWithoutGuards } from "./traefik-image.ts";

const missing = ["traefik", "docker-compose", "kubectl", "restic", "arping", "curl"].find(
  (name) => pathOf(name) === "",
);
const obstacle = whyNoContainers() ?? (missing && `needs ${missing}`);
if (obstacle !== undefined) process.stderr.write(`SKIPPED: who may visit a Compose project ${obstacle}\n`);

const address = "192.0.2.100";
const outside = "203.0.113.9";
const password = "correct-horse";
const login = `me:${password}`;
const firstHost = "panel.example.org";
const secondHost = "board.example.org";
const note = "example.org/note";

const server = (script: string, more: object = {}) => ({
  image: testImage,
  command: ["sh", "-c", `mkdir /www; echo private >/www/index.html; ${script}; trap exit TERM; sleep 3600 & wait`],
  expose: [80],
  ...more,
});
const panel = (host: string, version = 1) =>
  server("httpd -h /www", { environment: { version }, "x-revoada": { host } });

// The router is the owner's machine, a visitor in the LAN, and one from the internet.
describe.skipIf(obstacle !== undefined)("who may visit a Compose project", { timeout: 300_000 }, () => {
  let cluster: ContainerCluster;
  let backup = "";
  let point = "";
  let knocks = false;
  const sh = (script: string) =>
    cluster.router.run(
      "sh",
      "-ec",
      `exec 2>&1 </dev/null; export KUBECONFIG=~/kubeconfig; cd ~/panel; compose() { ${program.join(" ")} compose "$@"; }; ${script}`,
    );
  const put = (name: string, text: string) => writeFileSync(join(cluster.router.directory, name), text);
  const write = (services: object) => put("panel/compose.yaml", stringify({ services }));
  const curl = (host: string, flags: string) =>
    `curl -ksm 5 -o /dev/null -w '%{http_code}' --connect-to ::${address}: ${flags} https://${host}`;
  const gets = (status: number, host: string, flags = `-u ${login}`) =>
    eventually(async () => expect(await sh(curl(host, flags))).toBe(String(status)));
  const statusesOf = (visitor: string) =>
    readFileSync(join(cluster.router.directory, `${visitor}.log`), "utf8").split("\n");
  /** The owner gets in, and each of the other two has asked since. */
  const isGuarded = async (host: string, project = "panel") => {
    await gets(200, host);
    for (const [visitor, status] of [
      ["guest", "401"],
      ["stranger", "403"],
    ] as const) {
      const earlier = statusesOf(visitor).length;
      await eventually(() => expect(statusesOf(visitor).slice(earlier)).toContain(status));
    }
    expect(await sh(`kubectl -n ${project} get ingress -o yaml`)).toContain(`${note}: mine`);
  };

  sharesCluster({
    start: async () => {
      cluster = new ContainerCluster();
      await cluster.start("--face", "kubernetes?listen=0.0.0.0:6443");
      await cluster.revoada("a", "address", "set", "--pool", address);
      const manifest = await cluster.revoada("a", "manifest", "traefik");
      const archive = join(cluster.directory, "traefik.tar");
      buildTraefikImage(archive, manifest);
      await Promise.all([cluster.a, cluster.b, cluster.c].map((machine) => machine.importImage(archive)));
      mkdirSync(join(cluster.router.directory, "panel"));
      put("manifest", manifest);
      put("earlier", manifestWithoutGuards(manifest));
      await sh(`ip address add ${outside}/32 dev hub`);
      await eventually(async () => {
        put("kubeconfig", await cluster.revoada("a", "kubeconfig"));
        expect(await sh("kubectl config view --minify")).toContain(address);
        await sh("kubectl apply -f ~/earlier --request-timeout 10s");
      });
    },
    logs: () => cluster.nodeLogs(),
    stop: () => cluster[Symbol.asyncDispose](),
  });

  afterEach(() => {
    for (const visitor of knocks ? ["guest", "stranger"] : [])
      expect(statusesOf(visitor), `the ${visitor} got in`).not.toContain("200");
  });

  test("an earlier Traefik is refused a guard until it is updated", async () => {
    write({ web: panel(firstHost) });
    await sh("compose up");
    await gets(200, firstHost, "");
    const secret = join(cluster.a.directory, "password");
    writeFileSync(secret, "example", { mode: 0o600 });
    await cluster.revoada(
      "a",
      "backup",
      "configure",
      "-r",
      join(cluster.directory, "backups"),
      "--password-file",
      secret,
    );
    expect(await sh("! compose up --allow lan")).toContain("revoada manifest traefik --update");
    await cluster.revoada("a", "manifest", "traefik", "--update");
    await sh("kubectl -n traefik rollout status daemonset/traefik --timeout 90s");
    backup = /\b[\da-f]{10}\b/.exec(await cluster.revoada("a", "backup", "create"))?.[0] ?? "";
  });

  test("a login and lan admit the owner, but no node, and the password is stored nowhere", async () => {
    const said = await sh(
      `echo ${password} | compose up --login me --allow lan; kubectl -n panel annotate ingress web ${note}=mine`,
    );
    expect(said).toMatch(/visitors need an address in lan \(192.0.2.0\/24\) and a password[^]*panel is up/);
    point = /took point (\d+)/.exec(said)?.[1] ?? said;
    const knocker = [process.execPath, join(import.meta.dirname, "programs/knocker.ts"), address];
    await cluster.router.startService("guest", [...knocker, routerAddress, "", firstHost, secondHost]);
    await cluster.router.startService("stranger", [...knocker, outside, login, firstHost, secondHost]);
    knocks = true;
    await isGuarded(firstHost);
    await gets(401, firstHost, "-u me:wrong");
    await gets(403, firstHost, `-u ${login} --interface ${outside} -H 'X-Forwarded-For: ${routerAddress}'`);
    for (const node of [cluster.a, cluster.b])
      expect(await node.run("sh", "-c", curl(firstHost, `-u ${login}`))).toBe("403");
    const stored = await sh(`kubectl -n panel get configmaps,services,ingresses,deployments -o yaml
      kubectl -n panel get secrets -o jsonpath='{..data.users}' | base64 -d`);
    expect(stored).toContain("me:$2b$");
    expect([said, stored, ...Object.values(cluster.nodeLogs())].join()).not.toContain(password);
  });

  test("they outlast an update, down, and a rename of the service and its host", async () => {
    write({ web: panel(firstHost, 2) });
    await sh("compose up; compose down; compose up");
    await isGuarded(firstHost);
    write({ app: panel(secondHost, 2) });
    await sh("compose up --rename web=app");
    await isGuarded(secondHost);
  });

  test("they outlast a rollback to before they were set", async () => {
    await sh(`compose rollback --to ${point} --yes`);
    await isGuarded(firstHost);
    write({ web: panel(firstHost) });
    await sh("compose up");
    await isGuarded(firstHost);
  });

  test("they outlast down --volumes, and restores of a backup from before they were set", async () => {
    const restore = (...flags: string[]) => cluster.revoada("a", "backup", "restore", backup, ...flags);
    await sh("compose down --volumes --yes");
    await restore("--namespace", "panel", "--replace", "--yes");
    await isGuarded(firstHost);
    await restore("--namespace", "panel", "--as", "copy");
    expect(await sh("kubectl -n copy get ingress")).toContain("No resources");
    await restore("--replace", "--yes");
    await isGuarded(firstHost);
  });

  test("a reinstalled proxy has them without an up, and an earlier one has no route", async () => {
    await eventually(() => sh("kubectl delete -f ~/manifest --ignore-not-found"));
    await eventually(() => sh("kubectl apply -f ~/earlier"));
    await gets(404, firstHost);
    await sh("kubectl apply -f ~/manifest; kubectl -n traefik rollout status daemonset/traefik --timeout 90s");
    await isGuarded(firstHost);
  });

  test("a renamed project has them", async () => {
    await sh("compose down; compose -p board up --fresh");
    await isGuarded(firstHost, "board");
  });

  test("labels give a host, an allow list and forward auth, and a guard's answer is not the app's", async () => {
    const hash = `{SHA}${createHash("sha1").update(password).digest("base64")}`;
    const labels = {
      "traefik.http.routers.wiki.rule": "Host(`wiki.example.org`)",
      "traefik.http.routers.wiki.middlewares": "both@docker",
      "traefik.http.middlewares.both.chain.middlewares": "home,sso",
      "traefik.http.middlewares.home.ipallowlist.sourcerange": "192.0.0.0/16",
      "traefik.http.middlewares.sso.forwardauth.address": "http://auth:9091/",
    };
    const auth = server(`echo /:${login} >/conf; httpd -h /www -p 9091 -c /conf`);
    const idle = server(":", { "x-revoada": { host: "idle.example.org", login: `me:${hash}` } });
    mkdirSync(join(cluster.router.directory, "wiki"));
    put("wiki/compose.yaml", stringify({ services: { auth, idle, web: server("httpd -h /www", { labels }) } }));
    expect(await sh("cd ~/wiki; compose up auth web")).toContain("wiki is up");
    await gets(200, "wiki.example.org");
    await gets(401, "wiki.example.org", "");
    await gets(403, "wiki.example.org", `-u ${login} --interface ${outside}`);
    expect(await sh("cd ~/wiki; ! compose up --wait-timeout 15")).toContain("idle.example.org: no answer on port 80");
    await gets(401, "idle.example.org", "");
    await eventually(async () => {
      const report = await cluster.ask("c", ({ control }) => control.call("apps.report", { ask: ["wiki", "board"] }));
      expect(JSON.stringify(report)).toContain("does not listen");
      expect(report).toMatchObject({
        apps: expect.arrayContaining([expect.objectContaining({ id: "board", state: "up" })]),
      });
    });
  });

  test("they outlast the loss of the machine that has the address", async () => {
    const holder = (await cluster.a.run("ip", "address")).includes(address) ? cluster.a : cluster.b;
    await holder.powerOff();
    await isGuarded(firstHost, "board");
  });
});
