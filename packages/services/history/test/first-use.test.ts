import { codec } from "@revoada/backup/internal";
import { memoryCatalog } from "@revoada/fabric/memory";
import { objectCatalog } from "@revoada/fabric/objects";
import { mapAsync } from "@revoada/utils";
import { historyGroup } from "@revoada/workload/internal/objects";
import { expect, test, vi } from "vitest";
import { recordName } from "../src/core/names.ts";
import { untilFirstUse } from "../src/first-use.ts";
import type { HistoryHost } from "../src/host.ts";

test.for([
  { kind: "ConfigMap", namespace: "wiki", name: recordName },
  { group: historyGroup, kind: "HistoryRequest", namespace: "wiki", name: "back" },
])("the first $kind of a project ends the wait, and the catalog may skip other ConfigMaps", async (ref) => {
  const catalog = memoryCatalog();
  const watching = Promise.withResolvers<void>();
  const skipped: boolean[] = [];
  const watch = catalog.watch.bind(catalog);
  vi.spyOn(catalog, "watch").mockImplementation((request) => {
    watching.resolve();
    return mapAsync(watch(request), (batch) => {
      for (const event of batch.type === "events" ? batch.events : [])
        skipped.push(event.type === "put" && request.ignores?.(event.entry) === true);
      return batch;
    });
  });
  const objects = objectCatalog(catalog, codec);
  const { signal } = new AbortController();
  const firstUse = untilFirstUse({ catalog, objects, signal } as unknown as HistoryHost);
  await watching.promise;
  for (const written of [{ kind: "ConfigMap", namespace: "wiki", name: "settings" }, ref])
    await objects.write({ writes: [{ type: "put", ref: written, value: {} }] });
  await firstUse;
  expect(skipped).toEqual([true, false]);
});
