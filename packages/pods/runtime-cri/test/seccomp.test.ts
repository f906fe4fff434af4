import { expect, test } from "vitest";
import { ociSeccompOf } from "../src/core/seccomp.ts";

test("a profile has the rules for the container's capabilities, and for the node's architecture and kernel", () => {
  const action = "SCMP_ACT_ALLOW";
  const syscalls = [
    { name: "read", action, includes: {}, excludes: null },
    { names: ["chown"], action, includes: { caps: ["CAP_CHOWN"], arches: ["amd64"], minKernel: "4.8" } },
    { names: ["mount"], action, includes: { caps: ["CAP_CHOWN", "CAP_SYS_ADMIN"] } },
    { names: ["clone"], action, excludes: { caps: ["CAP_CHOWN", "CAP_SYS_ADMIN"] } },
    { names: ["cacheflush"], action, includes: { arches: ["arm64"] } },
    { names: ["later"], action, includes: { minKernel: "6.13" } },
  ];
  const archMap = [
    { architecture: "SCMP_ARCH_X86_64", subArchitectures: ["SCMP_ARCH_X86"] },
    { architecture: "SCMP_ARCH_AARCH64", subArchitectures: null },
  ];
  const subject = { architecture: "x64", kernelRelease: "6.2.0-amd64", capabilities: ["CAP_CHOWN"] };
  expect(ociSeccompOf({ defaultAction: "SCMP_ACT_ERRNO", archMap, syscalls }, subject)).toEqual({
    defaultAction: "SCMP_ACT_ERRNO",
    architectures: ["SCMP_ARCH_X86_64", "SCMP_ARCH_X86"],
    syscalls: [
      { names: ["read"], action },
      { names: ["chown"], action },
    ],
  });
});
