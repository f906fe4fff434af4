import type { ClusterClient } from "@revoada/compose/deploy";
import { FabricError } from "@revoada/fabric";
import { expect, test } from "vitest";
import { apiOf } from "../src/deploy/api/project-api.ts";
import { restartProject } from "../src/deploy/commands/start-stop/start.ts";
import { stopProject } from "../src/deploy/commands/start-stop/stop.ts";
import { checkUnfinishedImport } from "../src/deploy/data/import/unfinished-import.ts";
import { checkReplacedCopies } from "../src/deploy/deployment/planned-imports.ts";
import { serviceLabel } from "../src/names.ts";
import { callerWith } from "./callers.ts";
import { FakeLeases } from "./fake-leases.ts";

/** A project in a cluster that has these answers, by the last part of the path, and takes no write. */
function targetWith(answers: Readonly<Record<string, object>>) {
  const unexpected = () => Promise.reject(new Error("not expected"));
  const leases = new FakeLeases();
  const client: ClusterClient = {
    origin: "https://cluster.invalid",
    async call(path, call) {
      if (path.includes("/leases")) return leases.call(path, call);
      return call.method ? unexpected() : ((answers[path.split("/").at(-1) ?? ""] ?? { items: [] }) as never);
    },
    open: unexpected,
    exec: unexpected,
  };
  return { client, name: "shop", caller: callerWith() };
}

async function lackingRecord(path: string): Promise<never> {
  if (/\/(revoada-compose|leases)$/.test(path)) throw new FabricError("FACE_RESOURCE_NOT_FOUND", "not found");
  return { items: [] } as never;
}

test.each([stopProject, restartProject])("%o ends no pod that may have the only copy of a VOLUME", async (command) => {
  const labels = { [serviceLabel]: "db" };
  const spec = { containers: [{ name: "db" }] };
  const object = (uid: string, kind?: string, owner?: string) => {
    return { metadata: { name: "db", uid, labels, ownerReferences: [{ kind, uid: owner, controller: true }] } };
  };
  const template = { spec: { replicas: 1, template: { spec } } };
  const message = "the image keeps data in /data, which is lost with this pod: mount a volume there";
  const target = targetWith({
    deployments: { items: [{ ...object("1"), ...template }] },
    replicasets: { items: [{ ...object("2", "Deployment", "1"), ...template }] },
    pods: { items: [{ ...object("3", "ReplicaSet", "2"), spec, status: { phase: "Running", message } }] },
  });
  await expect(command(target)).rejects.toThrow(/db has files in \/data.*run: revoada compose down db/);
});

test("a command for other services does not end an unfinished import", async () => {
  const data = { origins: JSON.stringify({ db: "the export /mnt/shop" }) };
  const api = apiOf(targetWith({ "revoada-compose-import": { data } }));
  const check = (untouched: readonly string[]) =>
    checkUnfinishedImport(api, { directory: "/shop", config: {} }, [], [], untouched);
  await expect(check(["db"])).rejects.toThrow("the import of db from the export /mnt/shop has not finished");
  await expect(check([])).resolves.toBeUndefined();
});

test("an edited writable file gets no new copy while a service that is left alone runs on the earlier one", () => {
  const spec = { containers: [{ name: "web", volumeMounts: [{ subPath: "copies/app/1" }] }] };
  const metadata = { name: "web", labels: { [serviceLabel]: "web" } };
  const running: any = [{ workload: { kind: "Deployment", metadata, spec: { replicas: 1, template: { spec } } } }];
  const edited: any = [{ volume: "./app.ini", replaces: { subPath: "copies/app/1" } }];
  expect(() => checkReplacedCopies(edited, running, ["web"])).toThrow(/app.ini was edited.*compose up web/);
  expect(() => checkReplacedCopies(edited, running, ["db"])).not.toThrow();
});

test("stop succeeds for a project that is down, but not for one that the cluster lacks", async () => {
  const down = targetWith({ "revoada-compose": { metadata: { name: "revoada-compose" } } });
  await stopProject(down);
  expect(down.caller.events).toEqual([{ type: "note", text: "the project shop is down" }]);
  const absent = { ...down, client: { ...down.client, call: lackingRecord } };
  await expect(stopProject(absent)).rejects.toThrow("is not up");
});
