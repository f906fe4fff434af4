import { expect, test } from "vitest";
import { formerDirectoriesOf } from "../src/migrations/former-directories.ts";
import { fileSet, newManager } from "./support.ts";

test("a unit's state is looked for where nobody had it", () => {
  const lines = "[Service]\nExecStart=/bin/true\nStateDirectory=db\nRuntimeDirectory=db\nWorkingDirectory=-/srv/db\n";
  const { settings } = newManager(fileSet({ "db.service": lines })).table.load("db.service");
  expect(formerDirectoriesOf(settings)).toEqual(["/var/tmp/revoada-units-65534/.local/state/db", "/srv/db"]);
});
