/** Scripts and the commands of earlier releases rely on these names. Add to the snapshots, and never remove from them. */
import { join } from "node:path";
import { Cluster, createNode, type NodeService, prescribedSolo, solo } from "@revoada/cluster";
import type { Control } from "@revoada/fabric";
import { controlClient } from "@revoada/face-pure-raft";
import { isRecord } from "@revoada/utils";
import { expect, test } from "vitest";
import type { NodeConfig } from "../src/config/node-config.ts";
import { servicesOf } from "../src/daemon/node-options.ts";
import { temporaryDirectory } from "./helpers.ts";

/** The fields of a report and of the records in it. What lists hold depends on the moment. */
function fieldsOf(report: unknown): string[] {
  if (!isRecord(report)) return [];
  return Object.entries(report).flatMap(([name, value]) => [name, ...fieldsOf(value).map((one) => `${name}.${one}`)]);
}

function expectNames(names: readonly string[], file: string): Promise<void> {
  return expect(`${names.toSorted().join("\n")}\n`).toMatchFileSnapshot(join("testdata", "released", file));
}

test("a node with the daemon's services keeps its control methods and the fields of status and health", async () => {
  const directory = join(temporaryDirectory(), "data");
  const registry = Promise.withResolvers<Control>();
  const probe: NodeService = { name: "probe", create: () => ({ start: ({ control }) => registry.resolve(control) }) };
  await using node = await createNode({
    directory,
    listen: "127.0.0.1:0",
    bootstrap: true,
    declaration: Cluster.builder().facePureRaft("raw").strategy(prescribedSolo()).topology(solo()).declaration(),
    services: [...servicesOf({ containers: "off" } as NodeConfig), probe],
  });
  await node.ready();
  await using control = await controlClient(join(directory, "control.sock"));
  // These come and go with measurements.
  const isSteady = (field: string): boolean => !/^(clock|disk|slowDisks|fullDisks|switching|reason)\b/.test(field);
  await expectNames((await registry.promise).methods(), "control-methods.txt");
  await expectNames(fieldsOf(await control.call("status")).filter(isSteady), "status-fields.txt");
  await expectNames(fieldsOf(await control.call("health")).filter(isSteady), "health-fields.txt");
});
