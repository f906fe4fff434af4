import { globSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathOf } from "@revoada/harness";
import {
  accessLabel,
  accessObject,
  emptyAccess,
  guardOf,
  openEntry,
  withGuard,
} from "@revoada/workload/internal/objects";
import { expect, test } from "vitest";
import { type Desk, desk } from "./desk.ts";

const labels = { "compose.revoada.dev/project": "shop", "compose.revoada.dev/service": "web" };
const metadata = { name: "web", namespace: "shop", labels };
const backend = { apiVersion: "v1", kind: "Service", metadata, spec: { clusterIP: "None" } };
const paths = [{ path: "/", pathType: "Prefix", backend: { service: { name: "web", port: { number: 80 } } } }];
const template = { metadata: { labels }, spec: { containers: [{ name: "web", image: "app:1" }] } };
const open = [
  { apiVersion: "v1", kind: "Namespace", metadata: { name: "shop" } },
  {
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata,
    spec: { replicas: 0, selector: { matchLabels: labels }, template },
  },
  backend,
  {
    apiVersion: "networking.k8s.io/v1",
    kind: "Ingress",
    metadata,
    spec: { rules: [{ host: "a.example.org", http: { paths } }] },
  },
];
const secret = "revoada-login-1";
const guard = [{ name: "revoada-guard-1", type: "login", options: { secret } }] as const;
const users = Buffer.from("me:hash").toString("base64");
const guarded = [
  {
    apiVersion: "v1",
    kind: "Secret",
    metadata: { name: secret, namespace: "shop", labels: { [accessLabel]: "true" } },
    data: { users },
  },
  accessObject("shop", { ...emptyAccess, services: { web: { ...openEntry, hosts: ["a.example.org"], guard } } }),
  withGuard(backend, guard),
];

async function succeed(at: Desk, line: string): Promise<string> {
  const done = await at.run(line);
  expect(done, done.err).toMatchObject({ code: 0 });
  return done.out;
}

test.skipIf(pathOf("restic") === "")(
  "a backup from before a login comes back with it on a new cluster, or closed",
  async () => {
    const lost = await desk();
    const password = join(lost.folder, "password");
    writeFileSync(password, "example", { mode: 0o600 });
    const configure = `backup configure -r ${join(lost.folder, "backups")} --password-file ${password}`;
    const backUp = async (objects: readonly object[]) => {
      writeFileSync(join(lost.folder, "app.yaml"), objects.map((one) => JSON.stringify(one)).join("\n---\n"));
      await succeed(lost, "apply -f app.yaml");
      return /\b[\da-f]{10}\b/.exec(await succeed(lost, "backup create"))?.[0];
    };
    await succeed(lost, configure);
    const earlier = await backUp(open);
    const packs = () => globSync(join(lost.folder, "backups/data/*/*"));
    const earlierPacks = packs();
    await backUp(guarded);

    for (const flags of ["--namespace shop", "--replace --yes"]) {
      const fresh = await desk();
      await succeed(fresh, configure);
      await succeed(fresh, `backup restore ${earlier} ${flags}`);
      expect(guardOf(JSON.parse(await succeed(fresh, "get service web -n shop -o json"))), flags).toEqual(guard);
      expect(await succeed(fresh, `get secret ${secret} -n shop -o json`)).toContain(users);
      expect(await succeed(fresh, "get configmap revoada-access -n shop -o json")).toContain(secret);
    }

    for (const pack of packs()) if (!earlierPacks.includes(pack)) rmSync(pack);
    for (const flags of ["--namespace shop", "--replace --yes"]) {
      const fresh = await desk();
      await succeed(fresh, configure);
      const { code, out, err } = await fresh.run(`backup restore ${earlier} ${flags}`);
      expect(code, err).toBe(0);
      expect(out + err).toContain("come back closed");
      const service = JSON.parse(await succeed(fresh, "get service web -n shop -o json"));
      expect(guardOf(service), flags).toMatchObject([{ type: "closed" }]);
    }
  },
);
