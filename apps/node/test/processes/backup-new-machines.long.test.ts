import { spawnSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { eventually } from "@revoada/harness";
import { buildImage, whyNoContainers } from "@revoada/harness/machines";
import { expect, test } from "vitest";
import { addresses, ContainerCluster, type NodeName } from "./container-cluster.ts";
import { workspace } from "./daemons.ts";
import { canRunDatabase, postgres } from "./database-cluster.ts";
import { watchLogs } from "./logs.ts";

const hasPrograms = canRunDatabase && ["restic", "nomad"].every((name) => !spawnSync(name, ["--help"]).error);
const obstacle = whyNoContainers() ?? (hasPrograms ? undefined : "needs PostgreSQL, kubectl, restic and nomad");
if (obstacle !== undefined) process.stderr.write(`SKIPPED: the restore on new machines ${obstacle}\n`);

const image = "revoada.internal/shop:1";
const floating = "192.0.2.100";
const job = `job "clerk" {
  group "g" {
    task "t" {
      driver = "docker"
      config {
        image   = "${image}"
        command = "sleep"
        args    = ["100000"]
      }
    }
  }
}`;

/** The host's PostgreSQL in the pushed image, with its log on a second volume. */
function database(): object {
  const script = `[ -d /data/pg ] || ${postgres}/initdb --no-sync --no-locale --auth=trust -U postgres -X /log/wal /data/pg
    exec ${postgres}/postgres -D /data/pg -h '' -k /tmp -c shared_buffers=8MB`;
  const labels = { app: "db" };
  const ofHost = ["usr", "lib", "lib64"];
  const claims = ["data", "log"];
  const container = {
    ...{ name: "main", image, command: ["/bin/sh", "-ec", script] },
    env: [{ name: "PASSWORD", valueFrom: { secretKeyRef: { name: "db", key: "password" } } }],
    volumeMounts: [...ofHost, ...claims].map((name) => ({
      name,
      mountPath: `/${name}`,
      readOnly: ofHost.includes(name),
    })),
  };
  const spec = {
    nodeSelector: { "kubernetes.io/hostname": "old-c", disk: "fast" },
    securityContext: { runAsUser: 65_534, runAsGroup: 65_534 },
    containers: [container],
    volumes: ofHost.map((name) => ({ name, hostPath: { path: `/${name}`, type: "Directory" } })),
  };
  const claim = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } };
  const volumeClaimTemplates = claims.map((name) => ({ metadata: { name }, spec: claim }));
  return {
    ...{ apiVersion: "apps/v1", kind: "StatefulSet", metadata: { name: "db", namespace: "default" } },
    spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec }, volumeClaimTemplates },
  };
}

/** Three machines, and clients whose credentials are in `folder`. */
class Site extends ContainerCluster {
  readonly #prefix: string;
  readonly #folder: string;

  constructor(prefix: string, folder: string) {
    super();
    this.#prefix = prefix;
    this.#folder = folder;
    watchLogs(() => this.nodeLogs());
  }

  override up(name: NodeName, ...flags: readonly string[]): Promise<void> {
    const faces = ["kubernetes?listen=0.0.0.0:6443", "nomad?listen=0.0.0.0:4646"].flatMap((face) => ["--face", face]);
    return super.up(name, ...flags, "--name", `${this.#prefix}-${name}`, ...(name === "a" ? faces : []));
  }

  async run(line: string, node: NodeName = "a"): Promise<string> {
    return (await this.node(node).run(line)).out;
  }

  kubectl(...words: readonly string[]): Promise<string> {
    return this.router.run("kubectl", `--kubeconfig=${this.#folder}/kubeconfig`, "--request-timeout=10s", ...words);
  }

  sql(text: string): Promise<string> {
    return this.kubectl("exec", "db-0", "--", `${postgres}/psql`, "-qAt", "-h", "/tmp", "-U", "postgres", "-c", text);
  }

  nomad(...words: readonly string[]): Promise<string> {
    const token = readFileSync(join(this.#folder, "bootstrap-token"), "utf8").trim();
    const server = [`NOMAD_ADDR=https://${addresses.a}:4646`, `NOMAD_CACERT=${this.#folder}/ca.pem`];
    return this.router.run("env", "CHECKPOINT_DISABLE=1", ...server, `NOMAD_TOKEN=${token}`, "nomad", ...words);
  }
}

const large = randomBytes(1_500_000).toString("base64");

/** Returns the number of rows that were acknowledged before the backup. */
async function fillAndBackUp(folder: string, repository: string): Promise<number> {
  await using old = new Site("old", folder);
  await old.start();
  await old.run(`address set --pool ${floating}`);
  await old.run("network-policy pause");
  buildImage(join(folder, "image.tar"), { name: image });
  await old.run(`image import ${folder}/image.tar`);
  writeFileSync(join(folder, "job.hcl"), job);
  await old.run(`content add ${folder}/job.hcl`);
  await expect.poll(() => old.run("kubeconfig")).toContain(floating);
  writeFileSync(join(folder, "kubeconfig"), await old.run("kubeconfig"));
  await expect.poll(() => old.kubectl("label", "node", "old-c", "disk=fast")).toContain("labeled");
  await old.kubectl("create", "secret", "generic", "db", "--from-literal=password=example");
  await old.apply(database(), { apiVersion: "v1", kind: "Ledger", metadata: { name: "large" }, large });
  await old.a.run("sh", "-c", `cd ${old.a.dataDirectory}/faces/nomad; cp ca.pem bootstrap-token ${folder}`);
  await old.nomad("acl", "bootstrap", join(folder, "bootstrap-token"));
  await old.nomad("job", "run", "-detach", join(folder, "job.hcl"));
  await expect.poll(() => old.sql("create table rows (id integer primary key)")).toBe("");
  await expect.poll(() => old.nomad("job", "allocs", "clerk")).toMatch(/run +running/);
  const loop = "for id in 1..20000 loop insert into rows values (id); commit; perform pg_sleep(0.005); end loop";
  old.sql(`do $$ begin ${loop}; end $$`).catch(() => undefined);
  const count = async (): Promise<number> => Number(await old.sql("select count(*) from rows"));
  await expect.poll(count).toBeGreaterThan(0);
  const acknowledged = await count();
  expect(await old.run(`backup create ${repository}`)).toMatch(/data-db-0 +old-c .* frozen for/);
  expect(await count()).toBeGreaterThan(acknowledged);
  return acknowledged;
}

test.skipIf(obstacle !== undefined)(
  "one restore brings a destroyed cluster back on empty machines with other names, for its old credentials",
  async () => {
    const folder = workspace();
    writeFileSync(join(folder, "password"), "correct horse\n");
    const repository = `--repository ${folder}/repository --password-file ${folder}/password`;
    const acknowledged = await fillAndBackUp(folder, repository);

    await using site = new Site("new", folder);
    await site.start();
    expect(await site.run(`backup restore latest ${repository}`, "b")).toContain("new-a takes the place of old-c");
    // Each machine has a /var/lib of its own.
    const local = `--repository /var/lib/backups --password-file ${folder}/password`;
    expect(await site.run(`backup configure ${local}`, "c")).toContain("new-c alone");
    expect(await site.run("backup list")).toBe("no backups\n");
    const isWhole = `select count(*) >= ${acknowledged}, count(*) = max(id) from rows`;
    await expect.poll(() => site.sql(isWhole), { message: "lost write" }).toBe("t|t\n");
    expect(await site.kubectl("config", "view", "--minify")).toContain(floating);
    expect(await site.kubectl("exec", "db-0", "--", "/bin/sh", "-c", "echo $PASSWORD")).toBe("example\n");
    expect(await site.kubectl("get", "nodes", "-o", "name")).toBe("node/new-a\nnode/new-b\nnode/new-c\n");
    const askClerk = async (): Promise<string> => {
      const [id = "none"] = /^\w+(?=.* run +running)/m.exec(await site.nomad("job", "allocs", "clerk")) ?? [];
      return site.nomad("alloc", "exec", "-i=false", id, "echo", "here");
    };
    await expect.poll(askClerk).toBe("here\n");
    expect(await site.run("status")).toContain("NetworkPolicies are not enforced");
    await site.run(`content get job.hcl ${folder}/restored.hcl`, "c");
    expect(readFileSync(join(folder, "restored.hcl"), "utf8")).toBe(job);
    expect((await site.list<{ large: string }>("Ledger"))[0]?.large === large).toBe(true);
    expect(await site.run("credential list")).toContain("admin");
    await eventually(() => site.run("health"));
  },
);
