import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Machine } from "@revoada/harness/machines";
import type { Service } from "@revoada/workload/internal/objects";
import type { Pod } from "@revoada/workload/objects";
import { afterAll, afterEach, beforeAll, describe, expect, test } from "vitest";
import { dockerAddress } from "../../src/docker/dockerd.ts";
import { StandbyCluster } from "../../src/standby/cluster.ts";
import {
  buildProbeImage,
  type Compose,
  prepareDocker,
  prepareRevoada,
  whyNoComparison,
} from "./docker-comparison/sides.ts";

const obstacle = whyNoComparison();
if (obstacle !== undefined) process.stderr.write(`SKIPPED: the comparison with Docker ${obstacle}\n`);

const timeout = 480_000;
const patiently = { timeout: 240_000, interval: 1_000 };
const restart = "db starts\ndb is up\napp starts\napp is up\n";

const resources = new AsyncDisposableStack();
let cluster: StandbyCluster;
let docker: Compose;
let revoada: Compose;

const inside = (compose: Compose, project: string, service: string, script: string) =>
  compose(`-p ${project} exec -T ${service} sh -c '${script}'`);
const orderOf = (compose: Compose, project: string) => inside(compose, project, "app", "cat /shared/order");

async function podsWithData(namespace: string): Promise<readonly Pod[]> {
  return (await cluster.servers[0].list<Pod>("Pod"))
    .filter(({ metadata, status }) => metadata.namespace === namespace && status?.phase === "Running")
    .filter(({ metadata }) => /^(app|my)-/.test(metadata.name));
}

const ask = (target: string) => cluster.hub.run("curl", "-sm", "2", target).catch(() => "closed");

async function floatingAddress(): Promise<string | undefined> {
  const services = await cluster.servers[0].list<Service>("Service");
  const published = services.find(
    ({ metadata, spec }) => metadata.namespace === "shop" && spec?.type === "LoadBalancer",
  );
  const balancer = published?.status?.loadBalancer as { ingress?: { ip: string }[] } | undefined;
  return balancer?.ingress?.[0]?.ip;
}

/** The address that the name `my_db` gives the app of `shop`, and what answers there. */
function databaseOfShop(): Promise<string> {
  const script = `ip=$(nslookup -type=a my_db. 127.0.0.11 | grep -oE "10[.][0-9.]+"); echo $ip; timeout 2 wget -qO- $ip:82`;
  return inside(revoada, "shop", "app", script);
}

/** The project runs twice on each side. On Revoada, `shop` has a standby claim and `other` a local one, both on n2. */
async function start(): Promise<void> {
  const directory = mkdtempSync(join(tmpdir(), "revoada-docker-"));
  resources.defer(() => rmSync(directory, { recursive: true }));
  const main = process.env["BUNDLED_PROGRAM"];
  cluster = resources.use(
    new StandbyCluster(directory, {
      hasContainers: true,
      servesKubernetes: true,
      ...(main && { main }),
    }),
  );
  const machine = resources.use(new Machine(join(directory, "docker")));
  const archive = join(directory, "probe.tar");
  buildProbeImage(archive);
  await cluster.start();
  [docker, revoada] = await Promise.all([prepareDocker(machine, cluster, archive), prepareRevoada(cluster, archive)]);
  await cluster.onWorkstation("kubectl cordon n1 n3");
  await Promise.all([
    docker("-p shop up --wait").then(() => docker("-p other up --wait", "PORT=9090")),
    revoada("-p shop up --size 64Mi --max-loss 10m"),
    revoada("-p other up", "PORT=9090"),
  ]);
  await cluster.onWorkstation("kubectl uncordon n1 n3");
}

describe.skipIf(obstacle !== undefined)("a Compose project", { timeout }, () => {
  beforeAll(start, timeout);
  afterEach(async ({ task }) => {
    if (task.result?.state === "fail")
      process.stderr.write(await cluster.onWorkstation("kubectl get pods -A -o wide; kubectl events -A | tail -n 25"));
  });
  afterAll(() => resources.disposeAsync(), timeout);

  test.for([
    ["shop", "my_db", "/srv/data/deep/key 1000:50 600"],
    ["shop", "app", "db.example.org is db"],
    ["shop", "worker", "argument [replaced]"],
    ["other", "my_db", "user 1000:1001"],
  ] as const)("%s: %s sees the same as under Docker", async ([project, service, sample]) => {
    const script = "until [ -e /tmp/up ]; do sleep 0.1; done; cat /tmp/report";
    const [expected, seen] = await Promise.all([docker, revoada].map((side) => inside(side, project, service, script)));
    expect(expected).toContain(sample);
    // A new directory that is not filled is open to all users.
    expect(seen).toBe(expected?.replace("/srv/data 0:0 755", "/srv/data 0:0 777"));
  });

  test("starts in the same order", async () => {
    for (const side of [docker, revoada])
      expect(await orderOf(side, "shop")).toBe("db starts\ndb is up\nmigrated\napp starts\napp is up\n");
  });

  test("opens only its published port, to the outside and to another project", async () => {
    const floating = await floatingAddress();
    const check = async (side: Compose, address: string | undefined, machine: string): Promise<void> => {
      await expect.poll(() => ask(`${address}:8080`), patiently).toBe("app\n");
      const hidden = [address, machine].flatMap((host) => [18080, 81, 82].map((port) => `${host}:${port}`));
      expect(await Promise.all(hidden.map(ask))).toEqual(hidden.map(() => "closed"));
      const app = (await inside(side, "shop", "app", "hostname -i")).trim();
      const script = `for port in 81 82; do timeout 2 wget -qO- ${app}:$port & done 2>/dev/null; wait 2>/dev/null`;
      await expect.poll(() => inside(side, "shop", "worker", script), patiently).toBe("app\napp\n");
      expect(await inside(side, "other", "worker", script)).not.toContain("app");
    };
    await Promise.all([
      check(docker, dockerAddress, dockerAddress),
      check(revoada, floating, cluster.named("n2").address),
    ]);
  });

  test("is updated alike: the old container gets its signal and ends first, and the image's volume stays", async () => {
    const update = async (side: Compose, project: string, port: number): Promise<void> => {
      await inside(side, project, "app", ": >/shared/order; echo kept >/state/own");
      await side(`-p ${project} up --wait --no-deps app`, `PORT=${port} RELEASE=2`);
      expect(await inside(side, project, "app", "cat /shared/order /state/own")).toBe(
        "app got USR1\napp starts\napp is up\nkept\n",
      );
    };
    await Promise.all([update(docker, "shop", 8080), update(revoada, "shop", 8080), update(revoada, "other", 9090)]);
  });

  test.for(["shop", "other"])("%s: no pod stops for an image that cannot be pulled", async (project) => {
    const uids = async () =>
      (await podsWithData(project)).map(({ metadata }) => metadata.deletionTimestamp ?? metadata.uid);
    const before = await uids();
    await cluster.onWorkstation(`k="kubectl -n ${project}"
      $k set image deployment/app '*=revoada.internal/probe:none'
      $k wait deployment/app --timeout=100s --for='jsonpath={.status.conditions[?(@.type=="revoada.dev/ImagesPulled")].reason}=ErrImagePull'
      $k rollout undo deployment/app`);
    expect(before).toHaveLength(2);
    expect(await uids()).toEqual(before);
  });

  test("starts in order, with its data and its addresses after a failover, and after a reboot", async () => {
    const home = cluster.named("n2");
    await Promise.all(["shop", "other"].map((project) => inside(revoada, project, "app", ": >/shared/order")));
    const sinceMs = performance.now();
    const isCopied = async () => {
      const maxAgeMs = performance.now() - sinceMs;
      return (await cluster.claims()).some(({ copies }) => copies?.some(({ ageMs = Infinity }) => ageMs < maxAgeMs));
    };
    await expect.poll(isCopied, patiently).toBe(true);
    const database = await databaseOfShop();
    expect(database).toMatch(/^10\.96\.[\d.]+\ndb\n$/);
    const who = `${await floatingAddress()}:8080/cgi-bin/who`;
    const visitor = await ask(`${dockerAddress}:8080/cgi-bin/who`);
    expect(visitor).toContain("192.0.2.");
    await expect.poll(() => ask(who), patiently).toBe(visitor);
    await cluster.strike(home, "kill");
    const hasMoved = async () => (await podsWithData("shop")).filter(({ spec }) => spec.nodeName !== "n2").length === 2;
    await cluster.until("the failover", hasMoved, patiently.timeout);
    await cluster.heal(home);
    for (const project of ["shop", "other"]) {
      await expect.poll(() => orderOf(revoada, project), patiently).toContain("app is up");
      expect(await inside(revoada, project, "app", "cat /shared/order /state/own")).toBe(`${restart}kept\n`);
    }
    await expect.poll(databaseOfShop, patiently).toBe(database);
    await expect.poll(() => ask(who), patiently).toBe(visitor);
  });
});
