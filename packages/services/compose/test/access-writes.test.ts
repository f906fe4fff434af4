import { mkdtempDisposableSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { ClusterClient } from "@revoada/compose/deploy";
import { FabricError } from "@revoada/fabric";
import { guardOf, portListOf } from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";
import { expect, test } from "vitest";
import { ProjectApi } from "../src/deploy/api/project-api.ts";
import { versioned } from "../src/deploy/data/import/export-manifest.ts";
import { openExport } from "../src/deploy/data/import/export-source.ts";
import { installAccess, planAccessObjects, presentRecord, readAccess } from "../src/deploy/network/access-objects.ts";
import { publishPorts } from "../src/deploy/network/addresses.ts";
import { publishedName } from "../src/names.ts";
import { running, stepsOf, user } from "./access-world.ts";
import { callerWith } from "./callers.ts";
import { allOf, convert, find, port } from "./projects.ts";

const web = { "x-revoada": { host: "a.example.org:80" } };

/** A cluster whose objects stay as they are. */
function clusterWith(objects: readonly KubernetesObject[]) {
  const applied: KubernetesObject[] = [];
  const call = async (path: string, { method, body }: { method?: string; body?: unknown }) => {
    if (method === "PATCH") return applied[applied.push(body as KubernetesObject) - 1];
    const [, plural, name] = /(configmaps|secrets|services|ingresses|ingressclasses)(?:\/(.+))?$/.exec(path) ?? [];
    const items = objects.filter(({ kind }) => [`${kind}s`, `${kind}es`].some((one) => one.toLowerCase() === plural));
    const found = name === undefined ? { items } : items.find(({ metadata }) => metadata.name === name);
    if (found === undefined) throw new FabricError("FACE_RESOURCE_NOT_FOUND", "absent");
    return found;
  };
  return { applied, api: new ProjectApi({ call } as unknown as ClusterClient, "shop", callerWith()) };
}

test("an export takes the guards to another cluster, which asks for the passwords again", async () => {
  const guarded = convert({ web }, { flags: { login: [user], allow: ["10.0.0.0/8"] } });
  const access = await presentRecord(clusterWith(guarded.objects).api);
  const manifest = versioned({ project: "shop", time: "", volumes: [], leftOut: [], ...(access && { access }) });
  expect(manifest.version).toBe(2);
  expect(JSON.stringify(manifest)).not.toContain("{SHA}");
  using directory = mkdtempDisposableSync(join(tmpdir(), "export-"));
  writeFileSync(join(directory.path, "export.json"), JSON.stringify(manifest));

  const { api } = clusterWith([]);
  const found = await readAccess(api, [], (await openExport(api.caller, directory.path, undefined)).access);
  const cluster = { claims: [], access: found };
  await expect(planAccessObjects(api, convert({ web }, { cluster }), found)).rejects.toThrow("Pass --login again");
  const again = convert({ web }, { cluster, flags: { login: [user] } });
  await planAccessObjects(api, again, found);
  expect(stepsOf(again)).toEqual(["allow", "login"]);
});

test("an export of an app that anybody may visit has no record", async () => {
  expect(await presentRecord(clusterWith(convert({ web }).objects).api)).toBeUndefined();
});

test("a guard that is to go is applied once more, since a rollback may have written it", async () => {
  const guarded = convert({ web }, { flags: { login: [user] } });
  const open = convert({ web }, { cluster: running(guarded), flags: { public: ["web"] } });
  const { api, applied } = clusterWith(guarded.objects);
  await installAccess(api, open, { objects: allOf(open, "ConfigMap") });
  expect(applied.flatMap(guardOf)).toEqual(guarded.objects.flatMap(guardOf));
});

test("so is the allow list of the published ports", async () => {
  const db = { ports: [port("5432", 5432)] };
  const limited = find(convert({ db }, { flags: { allow: ["10.0.0.0/8"] } }), "Service", publishedName);
  // A problem with its address ends the wait for a new one.
  const unserved = { ...limited, status: { conditions: [{ message: "none" }] } };
  const { api, applied } = clusterWith([unserved]);
  await publishPorts(api, convert({ db }), []);
  expect(applied.map((one) => portListOf(one).portList)).toEqual(["10.0.0.0/8", undefined]);
});
