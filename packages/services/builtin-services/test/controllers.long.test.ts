import { objectCatalog } from "@revoada/fabric/objects";
import { defaultFormats } from "@revoada/format";
import { storedObjectCodec } from "@revoada/format/internal";
import { expect, test } from "vitest";
import { runBuiltInControllers } from "../src/controllers/service.ts";
import { testServices } from "./task-services.ts";

test("the built-in controllers need no thread until the first workload, and then make its pods there", async () => {
  const services = testServices();
  const objects = objectCatalog(services.catalog, storedObjectCodec(defaultFormats()));
  const put = (ref: { group?: string; kind: string; namespace?: string; name: string }, value = {}) =>
    objects.write({ writes: [{ type: "put", ref, value: { metadata: { name: ref.name }, ...value } }] });
  const count = async (kind: string) => (await objects.list({ kind })).items.length;
  void runBuiltInControllers(services.tasks, services);
  await put({ kind: "Namespace", name: "default" });
  await expect.poll(() => count("ServiceAccount")).toBe(1);
  expect(services.tasks.isInUse).toBe(false);
  const template = { spec: { restartPolicy: "Never", containers: [{ name: "main", command: ["true"] }] } };
  await put({ group: "batch", kind: "Job", namespace: "default", name: "once" }, { spec: { template } });
  await expect.poll(() => count("Pod")).toBe(1);
  expect(services.tasks.isInUse).toBe(true);
});
