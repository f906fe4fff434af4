import type { PodNetwork } from "@revoada/fabric";
import type { Pod, PodSpec } from "@revoada/workload/objects";
import { describe, expect, test } from "vitest";
import { defaultBackOff, nextPauseMs } from "../src/core/agent/back-off.ts";
import { sandboxOf } from "../src/core/agent/container-spec.ts";
import { environmentOf, type PodSources } from "../src/core/agent/environment.ts";
import { expand } from "../src/core/agent/expand.ts";
import { type ContainerProgress, noProgress, planPod } from "../src/core/agent/pod-plan.ts";
import { podStatus } from "../src/core/agent/pod-status.ts";
import { afterProbe, demandsRestart, firstProbeState } from "../src/core/agent/probe.ts";
import { resourceText } from "../src/core/agent/fields.ts";
import { runSpecOf } from "../src/core/agent/run-spec.ts";
import { defaultUserPolicy, resolveUser } from "../src/core/agent/user-policy.ts";
import { volumeFiles } from "../src/core/agent/volume-files.ts";
import { withDefaults } from "../src/defaults/with-defaults.ts";
import type { Container } from "../src/types/container.ts";

describe("back-off", () => {
  test("the first restart is immediate, and pauses double up to five minutes", () => {
    const pauses = [nextPauseMs(undefined, 10, defaultBackOff)];
    for (let restart = 0; restart < 7; restart += 1) pauses.push(nextPauseMs(pauses.at(-1), 10, defaultBackOff));
    expect(pauses.map((ms) => ms / 1000)).toEqual([0, 10, 20, 40, 80, 160, 300, 300]);
  });

  test("a run of ten minutes resets the back-off", () => {
    expect(nextPauseMs(300_000, 600_000, defaultBackOff)).toBe(0);
    expect(nextPauseMs(300_000, 599_999, defaultBackOff)).toBe(300_000);
  });
});

describe("probes", () => {
  const probe = { failureThreshold: 2, successThreshold: 2 };

  test("a container turns ready after enough successes in a row, and back after enough failures", () => {
    let state = firstProbeState("readiness");
    const seen = [true, false, true, true, false, true, false, false].map((isSuccess) => {
      state = afterProbe(probe, state, isSuccess);
      return state.isHealthy;
    });
    expect(seen).toEqual([false, false, false, true, true, true, true, false]);
  });

  test("liveness demands a restart at its threshold, readiness never does", () => {
    const failed = afterProbe(probe, afterProbe(probe, firstProbeState("liveness"), false), false);
    expect(demandsRestart(probe, "liveness", failed)).toBe(true);
    expect(demandsRestart(probe, "readiness", failed)).toBe(false);
  });
});

const network: PodNetwork = {
  address: "192.0.2.7",
  ports: [{ name: "web", containerPort: 8080, protocol: "TCP", port: 23456 }],
};
const sources: PodSources = {
  configMaps: new Map([
    ["app", { apiVersion: "v1", kind: "ConfigMap", metadata: { name: "app" }, data: { colour: "green", PORT: "1" } }],
  ]),
  secrets: new Map([
    ["pass", { apiVersion: "v1", kind: "Secret", metadata: { name: "pass" }, data: { key: btoa("s3cret") } }],
  ]),
};

function podWith(spec: Partial<PodSpec>): Pod {
  return withDefaults({
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name: "web", namespace: "shop", uid: "u1", labels: { tier: "front" } },
    spec: { nodeName: "one", containers: [{ name: "web" }], ...spec },
  }) as Pod;
}

function environment(container: Partial<Container>): unknown {
  const whole = { name: "web", ports: [{ name: "web", containerPort: 8080 }], ...container };
  const facts = { pod: podWith({ containers: [whole] }), network, allocatable: { cpu: "2", memory: "4Gi" } };
  return environmentOf(whole, facts, sources, { passesPorts: true });
}

describe("environment", () => {
  test.each([
    ["$(A)-$(B)", "1-$(B)"],
    ["$$(A)", "$(A)"],
    ["$$$(A)", "$1"],
    ["$(A", "$(A"],
    ["$A", "$A"],
  ])("%s is expanded to %s", (text, expected) => {
    expect(expand(text, { A: "1" })).toBe(expected);
  });

  test("variables that double each other are refused at the size that Linux passes", () => {
    const env = [
      { name: "A", value: "12345678" },
      ...Array.from({ length: 40 }, () => ({ name: "A", value: "$(A)$(A)" })),
    ];
    expect(() => environment({ env })).toThrow("expand one value beyond 131072 characters");
  });

  test("many copies of a long variable are refused together", () => {
    const copies = Array.from({ length: 50 }, (_, at) => ({ name: `B${at}`, value: "$(A)" }));
    const env = [{ name: "A", value: "x".repeat(100_000) }, ...copies];
    expect(() => environment({ env })).toThrow("expand all values beyond 4194304 characters");
  });

  test("a megabyte of unclosed references stays as it is", () => {
    const text = "$(".repeat(500_000);
    expect(expand(text, {}) === text).toBe(true);
  });

  test("later variables win over earlier ones, and ports of the node over all", () => {
    const env = [
      { name: "colour", value: "blue" },
      { name: "URL", value: "http://$(HOST):$(PORT)/$(colour)" },
      { name: "PORT", value: "8080" },
    ];
    expect(environment({ envFrom: [{ configMapRef: { name: "app" } }], env })).toEqual({
      HOSTNAME: "web",
      PORT: "23456",
      PORT_WEB: "23456",
      colour: "blue",
      URL: "http://$(HOST):23456/blue",
    });
  });

  test("fields, resources and Secrets are looked up", () => {
    const env = [
      { name: "NAME", valueFrom: { fieldRef: { fieldPath: "metadata.name" } } },
      { name: "TIER", valueFrom: { fieldRef: { fieldPath: "metadata.labels['tier']" } } },
      { name: "IP", valueFrom: { fieldRef: { fieldPath: "status.podIP" } } },
      { name: "CPU", valueFrom: { resourceFieldRef: { resource: "limits.cpu" } } },
      { name: "MEMORY", valueFrom: { resourceFieldRef: { resource: "limits.memory", divisor: "1Mi" } } },
      { name: "KEY", valueFrom: { secretKeyRef: { name: "pass", key: "key" } } },
    ];
    const resources = { limits: { memory: "100.5Mi" } };
    const expected = { NAME: "web", TIER: "front", IP: "192.0.2.7", CPU: "2", MEMORY: "101", KEY: "s3cret" };
    expect(environment({ env, resources })).toMatchObject(expected);
  });

  test.each([
    [{ secretKeyRef: { name: "none", key: "a" } }, 'secret "none" not found'],
    [{ configMapKeyRef: { name: "app", key: "none" } }, "couldn't find key none in ConfigMap shop/app"],
    [{ fieldRef: { fieldPath: "spec.none" } }, "unsupported fieldPath: spec.none"],
  ])("a missing source is a problem: %j", (valueFrom, problem) => {
    expect(environment({ env: [{ name: "A", valueFrom }] })).toEqual({ problem });
  });

  test("optional sources may be missing", () => {
    const env = [{ name: "A", valueFrom: { configMapKeyRef: { name: "none", key: "a", optional: true } } }];
    expect(environment({ ports: [], env })).toEqual({ HOSTNAME: "web" });
  });
});

describe("volumes of files", () => {
  const facts = { pod: podWith({}), network, allocatable: {} };
  const textOf = (bytes: Uint8Array): string => new TextDecoder().decode(bytes);

  test("a projected volume puts its sources together", () => {
    const volume = {
      name: "all",
      projected: {
        defaultMode: 0o400,
        sources: [
          { configMap: { name: "app", items: [{ key: "colour", path: "config/colour" }] } },
          { secret: { name: "pass" } },
          { downwardAPI: { items: [{ path: "labels", fieldRef: { fieldPath: "metadata.labels" } }] } },
        ],
      },
    };
    const files = volumeFiles(volume, facts, sources);
    expect(Array.isArray(files) && files.map(({ path, bytes, mode }) => [path, textOf(bytes), mode])).toEqual([
      ["config/colour", "green", 0o400],
      ["key", "s3cret", 0o400],
      ["labels", 'tier="front"', 0o400],
    ]);
  });

  test("references that repeat a large value are refused, in files and in variables", () => {
    const large = { apiVersion: "v1", kind: "ConfigMap", metadata: { name: "a" }, data: { a: "a".repeat(1_000_000) } };
    const own = { configMaps: new Map([["a", large]]), secrets: new Map() };
    const volumes = Array.from({ length: 100 }, (_, index) => ({ name: `v${index}`, configMap: { name: "a" } }));
    const withVolumes = { ...facts, pod: podWith({ volumes }) };
    expect(volumeFiles(volumes[0]!, withVolumes, own)).toEqual({ problem: expect.stringContaining("67108864 bytes") });
    const envFrom = volumes.map(({ name, configMap }) => ({ prefix: name, configMapRef: configMap }));
    expect(environmentOf({ name: "a", envFrom }, facts, own, { passesPorts: false })).toEqual({
      problem: "the environment is larger than 4194304 characters",
    });
  });

  test("a path that leads out of the volume is refused", () => {
    const volume = { name: "out", configMap: { name: "app", items: [{ key: "colour", path: "../colour" }] } };
    expect(volumeFiles(volume, facts, sources)).toEqual({ problem: 'the path "../colour" is not inside the volume' });
  });
});

describe("the plan of a pod", () => {
  const run = (state: "running" | "exited", exitCode?: number): ContainerProgress => ({
    ...noProgress,
    isStarted: state === "running",
    run: {
      pod: "u1",
      program: "",
      run: 0,
      state,
      startedMs: 0,
      notes: [],
      ...(exitCode === undefined ? {} : { exitCode }),
    },
  });
  const plan = (spec: PodSpec, known: Readonly<Record<string, ContainerProgress>>): ReturnType<typeof planPod> =>
    planPod(spec, (name) => known[name] ?? noProgress, 1_000);
  const withSidecar: PodSpec = {
    restartPolicy: "OnFailure",
    initContainers: [{ name: "side", restartPolicy: "Always" }, { name: "init" }],
    containers: [{ name: "a" }, { name: "b" }],
  };

  test.each([
    [{}, ["side"], undefined],
    [{ side: run("running") }, ["init"], undefined],
    [{ side: run("running"), init: run("exited", 1) }, ["init"], undefined],
    [{ side: run("running"), init: run("exited", 0) }, ["a", "b"], undefined],
    [{ side: run("exited", 1), init: run("exited", 0), a: run("running"), b: run("exited", 0) }, ["side"], undefined],
    [{ side: run("running"), init: run("exited", 0), a: run("exited", 1), b: run("running") }, ["a"], undefined],
    [{ side: run("exited", 1), init: run("exited", 0), a: run("exited", 0), b: run("exited", 0) }, [], "Succeeded"],
  ])("case %#: starts what is next, and ends with the last container", (known, start, outcome) => {
    const next = plan(withSidecar, known);
    expect(next.start).toEqual(start);
    expect(next.outcome).toBe(outcome);
  });

  test.each([
    [42, ["a"]],
    [1, []],
  ])("a restart rule for exit code 42 overrides the policy Never: after %i, %j starts", (exitCode, start) => {
    const restartPolicyRules = [{ action: "Restart", exitCodes: { operator: "In", values: [42] } }] as const;
    const containers = [{ name: "a", restartPolicy: "Never", restartPolicyRules }] as const;
    for (const spec of [{ containers }, { initContainers: containers, containers: [{ name: "b" }] }])
      expect(plan(spec, { a: run("exited", exitCode) }).start).toEqual(start);
  });

  test.each(["stopped", "session-ended"] as const)(
    "OnFailure restarts a run that exits with 0 by cause %s",
    (cause) => {
      const a = { ...noProgress, run: { ...run("exited", 0).run!, cause } };
      expect(plan({ restartPolicy: "OnFailure", containers: [{ name: "a" }] }, { a }).start).toEqual(["a"]);
    },
  );

  test("an init container that fails ends a pod that never restarts", () => {
    const spec: PodSpec = { restartPolicy: "Never", initContainers: [{ name: "init" }], containers: [{ name: "a" }] };
    expect(plan(spec, { init: run("exited", 1) })).toMatchObject({ start: [], outcome: "Failed" });
  });

  test("a container that waits for its next run wakes the plan", () => {
    const spec: PodSpec = { containers: [{ name: "a" }] };
    const next = plan(spec, { a: { ...run("exited", 1), notBeforeMs: 5_000 } });
    expect(next).toMatchObject({ start: [], wakeAtMs: 5_000 });
  });

  test("a back-off is reported in the wording of kubelet, with the last exit", () => {
    const pod = podWith({});
    const progress = { ...run("exited", 137), notBeforeMs: 161_000, pauseMs: 160_000 };
    const ended = { ...progress, run: { ...progress.run, cause: "out-of-memory" as const } };
    const status = podStatus({
      pod,
      plan: planPod(pod.spec, () => ended as ContainerProgress, 1_000),
      progress: () => ended as ContainerProgress,
      network,
      runtime: "process",
      nowMs: 1_000,
      monotonicMs: 1_000,
    });
    expect(status.containerStatuses?.[0]).toMatchObject({
      ready: false,
      state: {
        waiting: {
          reason: "CrashLoopBackOff",
          message: "back-off 2m40s restarting failed container=web pod=web_shop(u1)",
        },
      },
      lastState: { terminated: { exitCode: 137, reason: "OOMKilled" } },
    });
  });
});

describe("users of programs", () => {
  const root = { uid: 0, gid: 0 };

  test.each([
    [undefined, { uid: 65_534, gid: 65_534, groups: [] }],
    [{ uid: 2000 }, { uid: 2000, gid: 65_534, groups: [] }],
    [
      { uid: 2000, gid: 2000, groups: [3000] },
      { uid: 2000, gid: 2000, groups: [3000] },
    ],
  ])("%j gets %j", (wanted, user) => {
    expect(resolveUser(wanted, root, defaultUserPolicy)).toEqual({ user });
  });

  test.each([[{ uid: 0 }], [{ uid: 101 }], [{ gid: 0 }], [{ groups: [6] }]])("%j is refused", (wanted) => {
    expect(resolveUser(wanted, root, defaultUserPolicy)).toHaveProperty("refused");
  });

  test("a node that is not root runs programs only where its own user is allowed", () => {
    const node = { uid: 1000, gid: 1000 };
    expect(resolveUser(undefined, node, defaultUserPolicy)).toHaveProperty("refused");
    expect(resolveUser(undefined, node, { ...defaultUserPolicy, allowNodeUser: true })).toEqual({ user: undefined });
  });
});

test("hostnameOverride replaces the host name and the subdomain of a sandbox", () => {
  const spec = { containers: [], hostname: "a", subdomain: "b", hostnameOverride: "mail.example.org" };
  const sandbox = sandboxOf({ apiVersion: "v1", kind: "Pod", metadata: { name: "web" }, spec });
  expect([sandbox.hostname, sandbox.subdomain]).toEqual(["mail.example.org", undefined]);
});

describe("resource limits", () => {
  function limited(limits: Record<string, string>) {
    const container = { name: "a", resources: { limits } };
    const pod: Pod = { apiVersion: "v1", kind: "Pod", metadata: { name: "a" }, spec: { containers: [container] } };
    const selector = { resource: "limits.cpu", divisor: "1m" };
    return [
      runSpecOf(pod, container, { run: 0, environment: {}, mounts: [] }).limits,
      resourceText(selector, { pod, network, allocatable: { cpu: "8" } }, "a"),
    ];
  }

  test("a limit of 0 is no limit", () => {
    expect(limited({ cpu: "0", memory: "0" })).toEqual([{}, "8000"]);
  });

  test("millicores reach the runtime and the downward API exactly", () => {
    for (let cpuMillis = 1; cpuMillis <= 4_200; cpuMillis += 1)
      expect(limited({ cpu: `${cpuMillis}m` })).toEqual([{ cpuMillis }, `${cpuMillis}`]);
  });
});
