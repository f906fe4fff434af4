import { describe, expect, test } from "vitest";
import { limitFiles, parseHierarchies, weightFiles } from "../src/core/agent/control-group-files.ts";

const unified = "34 25 0:29 / /sys/fs/cgroup rw,nosuid shared:9 - cgroup2 cgroup2 rw,nsdelegate";
const legacy = [
  "25 30 0:23 / /sys/fs/cgroup ro,nosuid shared:8 - tmpfs tmpfs ro,mode=755",
  "26 25 0:24 / /sys/fs/cgroup/systemd rw shared:10 - cgroup cgroup rw,xattr,name=systemd",
  "31 25 0:29 / /sys/fs/cgroup/cpu,cpuacct rw shared:15 - cgroup cgroup rw,cpu,cpuacct",
  "32 25 0:30 / /sys/fs/cgroup/my\\040memory rw shared:16 - cgroup cgroup rw,memory",
  "33 25 0:31 / /sys/fs/cgroup/pids rw shared:17 - cgroup cgroup rw,pids",
  "37 25 0:31 / /other/pids rw shared:17 - cgroup cgroup rw,pids",
];

describe("hierarchies of control groups", () => {
  test("on a host with version 2 there is one", () => {
    expect(parseHierarchies(unified)).toEqual([{ version: 2, mountPoint: "/sys/fs/cgroup", controllers: [] }]);
  });

  test("on a host with version 1 there is one for each controller in use, whatever its mount point is called", () => {
    expect(parseHierarchies(legacy.join("\n"))).toEqual([
      { version: 1, mountPoint: "/sys/fs/cgroup/cpu,cpuacct", controllers: ["cpu", "cpuacct"] },
      { version: 1, mountPoint: "/sys/fs/cgroup/my memory", controllers: ["memory"] },
      { version: 1, mountPoint: "/sys/fs/cgroup/pids", controllers: ["pids"] },
    ]);
  });

  test("on a hybrid host there are both", () => {
    const hybrid = [...legacy, unified.replace("/sys/fs/cgroup", "/sys/fs/cgroup/unified")].join("\n");
    expect(parseHierarchies(hybrid).map(({ version }) => version)).toEqual([1, 1, 1, 2]);
  });
});

describe("limits of a control group", () => {
  test("are written as each version has them", () => {
    expect(limitFiles({ memoryBytes: 1_000_000, cpuMillis: 1_500, processes: 20 })).toEqual({
      memory: { "memory.max": "1000000", "memory.limit_in_bytes": "1000000" },
      cpu: { "cpu.max": "150000 100000", "cpu.cfs_quota_us": "150000" },
      processes: { "pids.max": "20" },
    });
  });

  test("are raised to the minimum CPU quota of the kernel", () => {
    expect(limitFiles({ cpuMillis: 1 })).toEqual({
      cpu: { "cpu.max": "1000 100000", "cpu.cfs_quota_us": "1000" },
    });
  });

  test("weigh programs by their CPU requests", () => {
    expect(weightFiles(1_000)).toEqual({ "cpu.weight": "40", "cpu.shares": "1024" });
    expect(weightFiles(1_000_000)).toEqual({ "cpu.weight": "10000", "cpu.shares": "262144" });
    expect(weightFiles()).toEqual(weightFiles(100));
  });
});
