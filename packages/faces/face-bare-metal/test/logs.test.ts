import { join } from "node:path";
import { expect, test } from "vitest";
import { readLog, tailLog } from "../src/api/logs.ts";
import { LogFile } from "../src/log-file.ts";
import { temporaryDirectory, testSignal } from "./support.ts";

test("a full log starts over, and followers and the total continue", async () => {
  const path = join(temporaryDirectory(), "log");
  const log = new LogFile(path, 6);
  await log.append(Buffer.from("abcdef"));
  expect([await readLog(log, 1, 2), await readLog(log, -2, 0), await tailLog(log, 0, 3)]).toEqual([
    "bc",
    "ef",
    ["def", 6, true],
  ]);
  const follower = log.follow(2, testSignal());
  expect(String((await follower.next()).value)).toBe("ef");
  await log.append(Buffer.from("gh"));
  expect(String((await follower.next()).value)).toBe("gh");
  await follower.return(undefined);
  expect([await readLog(log, 0, 0), new LogFile(path, 6).totalBytes]).toEqual(["gh", 8]);
});
