import { expect, test } from "vitest";
import { rebootOptionsOf } from "../src/daemon/reboot-options.ts";

const service = { pid: 7, uid: 0, environment: { SYSTEMD_EXEC_PID: "7" } };

test("only the main process of a service of root reboots through systemd", () => {
  expect(rebootOptionsOf({}, service)).toEqual({ command: ["systemctl", "reboot"], heedsInhibitors: true });
  for (const other of [{ pid: 8 }, { uid: 1000 }, { environment: {} }])
    expect(rebootOptionsOf({}, { ...service, ...other })).toEqual({});
});

test("rebootCommand takes the place of systemctl", () => {
  expect(rebootOptionsOf({ rebootCommand: "/opt/own" }, service).command).toEqual(["/opt/own"]);
});
