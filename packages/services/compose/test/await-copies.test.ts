import type { ApiCall, ClusterClient } from "@revoada/compose/deploy";
import { lostJobsAnnotation, writesCopiedCondition } from "@revoada/workload/internal/agent";
import { lostWritesAnnotation, noCopyAnnotation } from "@revoada/workload/internal/objects";
import { expect, test } from "vitest";
import { apiOf } from "../src/deploy/api/project-api.ts";
import { awaitStandbys, warnOfLostImports } from "../src/deploy/data/await-standbys.ts";
import { callerWith } from "./callers.ts";

/** A project whose Jobs end as `job` says. */
function project(storageClassName: string, job: object, annotations = {}) {
  const methods: string[] = [];
  const call = async (path: string, { method }: ApiCall) => {
    if (path.endsWith("/persistentvolumeclaims"))
      return { items: [{ metadata: { annotations }, spec: { storageClassName } }] };
    methods.push(method ?? "GET");
    return { metadata: {}, ...job };
  };
  const caller = callerWith();
  return {
    api: apiOf({ client: { call } as unknown as ClusterClient, name: "shop", caller }),
    methods,
    said: caller.events,
  };
}

const complete = { type: "Complete", status: "True" };

test.each([
  ["only local claims", "local-path", {}],
  ["no machine for its copy", "compose", { [noCopyAnnotation]: "no other node can keep one" }],
])("a project with %s waits for nothing", async (_, className, annotations) => {
  const { api, methods } = project(className, {}, annotations);
  await awaitStandbys(api, "up");
  expect(methods).toEqual([]);
});

test("an import that no standby has gets a warning", async () => {
  const uncopied = { type: writesCopiedCondition, status: "False", message: "a standby is behind" };
  const { api, methods, said } = project("standby", { status: { conditions: [uncopied, complete] } });
  await awaitStandbys(api, "import");
  expect(said).toEqual([{ type: "warning", text: expect.stringContaining("not copied yet: a standby is behind") }]);
  expect(methods).toEqual(["PATCH", "GET", "DELETE"]);
});

test("an import that a failover has lost fails", async () => {
  const { api } = project("standby", { metadata: { annotations: { [lostWritesAnnotation]: "9000" } } });
  await expect(awaitStandbys(api, "import")).rejects.toMatchObject({ code: "COMPOSE_WRITES_LOST" });
});

test("an import that was lost after its command had ended is named by later commands", () => {
  const { api, said } = project("standby", {});
  const claim = (name: string, jobs: string) => ({
    apiVersion: "v1",
    kind: "PersistentVolumeClaim",
    metadata: { name, annotations: { [lostJobsAnnotation]: jobs } },
  });
  warnOfLostImports(api, [claim("data", "revoada-import-0a,revoada-up-1b"), claim("other", "revoada-update-2c")]);
  expect(said).toEqual([{ type: "warning", text: expect.stringContaining("lost an import into the claim data") }]);
});
