import { existsSync } from "node:fs";
import { join } from "node:path";
import { fileStore } from "@revoada/catalog/file";
import { resourceKey } from "@revoada/fabric/objects";
import { eventually } from "@revoada/harness";
import { Writers } from "@revoada/harness/daemons";
import { expect, onTestFinished, test } from "vitest";
import { formedFleet, workspace } from "./daemons.ts";

test("a replica that lost a key despite valid checksums is refilled, and the others keep their stores", async () => {
  const extraArguments = ["--state-check-seconds", "2"];
  const fleet = await formedFleet({ directory: workspace(), size: 3, topology: "quorum_3m", extraArguments });
  const victim = fleet.founder;
  const ref = { kind: "Lamp", name: "hall" };
  await victim.ask(({ face }) => face.apply({ format: "json", body: Buffer.from(JSON.stringify(ref)) }));
  await victim.ask(({ face }) => face.get(ref));
  await victim.stop();
  {
    await using store = await fileStore({ directory: join(victim.directory, "store") });
    expect(store.transact((transaction) => transaction.delete("catalog/0/current", resourceKey(ref)))).toBe(true);
  }

  const writers = new Writers(fleet.running());
  writers.start(2);
  onTestFinished(() => writers.stop());
  await fleet.restart(victim);
  await eventually(() => victim.ask(({ face }) => face.get(ref)));
  const repaired = fleet.daemons.filter((daemon) => existsSync(join(daemon.directory, "store/data.mdb.damaged")));
  expect(repaired.map(({ name }) => name)).toEqual([victim.name]);
});
