import { generateKeyPairSync } from "node:crypto";
import { auditKey } from "@revoada/audit";
import { virtualClock } from "@revoada/fabric/memory";
import { expect, test } from "vitest";
import { openFileLog } from "../src/audit/file-log.ts";
import { temporaryDirectory } from "./helpers.ts";

test("busy readers push no command out, and a search says where the other calls end", async () => {
  const key = auditKey(generateKeyPairSync("ed25519").privateKey);
  const clock = virtualClock();
  await using log = openFileLog(temporaryDirectory(), { key, clock, maxBytes: 2 ** 16 });
  const control = log.auditor("control");
  const etcd = log.auditor("etcd");
  control.record({ verb: "node.remove", resource: "early", outcome: "ok" });
  for (let round = 0; round < 4; round++) {
    clock.advance(1);
    for (let count = 0; count < 100; count++) {
      etcd.record({ verb: "Range", outcome: "ok" });
      control.record({ verb: "incident.list", outcome: "ok" });
    }
    await log.flush();
  }
  clock.advance(1);
  control.record({ verb: "node.remove", resource: "late", outcome: "ok" });
  const found = async (more = {}) =>
    (await log.search({ verb: "node.remove", ...more })).map(({ resource, code }) => resource ?? code);
  expect(await found()).toEqual(["early", "rotated", "late"]);
  expect(await found({ limit: 2 })).toEqual(["rotated", "late"]);
  expect(await found({ sinceMs: clock.wallMs() })).toEqual(["late"]);
  expect(await found({ untilMs: clock.wallMs() - 5 })).toEqual(["early", "rotated"]);
});
