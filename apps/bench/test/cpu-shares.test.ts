import { expect, test } from "vitest";
import { cpuSharesOf, parseStat } from "../src/rest/cpu-shares.ts";

function line(pid: number, name: string, parent: number, ticks: readonly number[]): string {
  return `${pid} (${name}) S ${parent} 1 1 0 -1 4194560 900 70 0 0 ${ticks.join(" ")} 20 0 11 0 5000`;
}

test("a name with brackets and spaces does not shift the fields", () => {
  expect(parseStat(line(7, "a) S (b", 3, [100, 50, 20, 5]))).toEqual({
    pid: 7,
    name: "a) S (b",
    parent: 3,
    ownSeconds: 1.5,
    childSeconds: 0.25,
  });
});

test("each process counts once, with the children that it has waited for", () => {
  const processes = [
    line(1, "sh", 0, [100, 0, 0, 0]),
    line(10, "node", 1, [1_000, 200, 300, 100]),
    line(11, "btrfs", 10, [100, 0, 0, 0]),
    line(20, "node", 1, [200, 0, 0, 0]),
    line(21, "sleep", 20, [0, 300, 100, 0]),
    line(30, "containerd", 1, [500, 0, 0, 0]),
    line(31, "containerd-shim", 1, [100, 0, 2_000, 0]),
    line(32, "httpd", 31, [100, 0, 100, 0]),
  ].map(parseStat);
  expect(cpuSharesOf(processes, 10, [10, 20])).toEqual({ daemon: 12, children: 5, helpers: 6, runtime: 26, others: 3 });
});
