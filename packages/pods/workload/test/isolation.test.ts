import type { Pod } from "@revoada/workload/objects";
import { expect, test } from "vitest";
import { seLinuxNotes } from "../src/core/agent/isolation-notes.ts";
import { processOptionsOf } from "../src/core/agent/process-options.ts";
import type { SecurityContext } from "../src/types/container.ts";

function podWith(securityContext: SecurityContext, annotations = {}): Pod {
  const containers = [{ name: "a", securityContext }];
  return { apiVersion: "v1", kind: "Pod", metadata: { name: "a", annotations }, spec: { containers } };
}

const optionsOf = (pod: Pod) => processOptionsOf(pod, pod.spec.containers[0]);

test.for<[SecurityContext, object | undefined]>([
  [{ allowPrivilegeEscalation: true, readOnlyRootFilesystem: false }, undefined],
  [{ runAsNonRoot: true }, { refusesRoot: true }],
  [
    { capabilities: { drop: ["ALL"], add: ["cap_net_bind_service"] } },
    { boundingCapabilities: ["NET_BIND_SERVICE"], ambientCapabilities: ["NET_BIND_SERVICE"] },
  ],
  [{ capabilities: { drop: ["ALL", "KILL"], add: ["KILL"] } }, { boundingCapabilities: [] }],
])("the security context %j asks for %j", ([context, isolation]) => {
  expect(optionsOf(podWith(context))).toEqual({ isolation });
});

test.for([
  ['{"paths":[{"path":"etc","access":"hidden"}]}', "paths must be"],
  ['{"paths":[null]}', "paths must be"],
  ['{"ambientCapabilities":["all,+setuid"]}', "ambientCapabilities must be"],
  ['{"seccomp":true}', 'unknown field "seccomp"'],
])("the annotation %s is refused", ([text, cause = ""]) => {
  expect(optionsOf(podWith({}, { "revoada.dev/isolation": text }))).toEqual({
    problem: expect.stringContaining(cause),
  });
});

test("SELinux options are named on a node without SELinux", () => {
  const pod = podWith({ seLinuxOptions: { level: "s0" } });
  expect([true, false].map((has) => seLinuxNotes(pod, () => has).length)).toEqual([0, 1]);
});
