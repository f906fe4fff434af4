import { restartAnnotation, startAfterAnnotation } from "@revoada/workload/internal/objects";
import { expect, test } from "vitest";
import { containerOf, convert, dockerOptionsOf, find, podOf, secretValue, refusals } from "./projects.ts";

test("each $ is escaped exactly where a pod would expand it", () => {
  const text = "$$(A) $$$$";
  const result = convert({
    web: {
      entrypoint: ["sh"],
      command: [text],
      environment: { A: text, UNSET: null },
      healthcheck: { test: ["CMD-SHELL", text] },
      post_start: [{ command: [text] }],
    },
  });
  const container = containerOf(result);
  expect(container).toMatchObject({
    command: ["sh"],
    args: [text],
    readinessProbe: { exec: { command: ["/bin/sh", "-c", text] } },
    lifecycle: { postStart: { exec: { command: ["$(A) $$"] } } },
  });
  expect(find(result, "Secret", container.envFrom?.[0]?.secretRef?.name)).toHaveProperty("data", {
    A: btoa("$(A) $$"),
  });
});

test("a variable may have a name that no key of a Secret can", () => {
  const result = convert({ web: { environment: { "Db:Hosts[0]": "db" } } });
  const [variable] = containerOf(result).env ?? [];
  const { name, key = "" } = variable?.valueFrom?.secretKeyRef ?? {};
  expect([variable?.name, secretValue(result, name, key)]).toEqual(["Db:Hosts[0]", "db"]);
  expect(key).toMatch(/^[\w-]+$/);
});

test("an empty entrypoint drops the image's", () => {
  const { command, args } = containerOf(convert({ web: { entrypoint: [], command: ["run"] } }));
  expect([command, args]).toEqual([["run"], undefined]);
});

test("a changed variable replaces its service and those that ask for it, whatever their images", () => {
  const others = {
    web: { depends_on: { api: {} } },
    job: { depends_on: { api: { restart: true } } },
    proxy: { image: "nginx:1", depends_on: { api: {} } },
  };
  const before = convert({ ...others, api: { environment: { A: "1" } } });
  const now = convert({ ...others, api: { environment: { A: "2" } } }, { flags: { host: ["web:80=example.org"] } });
  const changed = now.services.filter(
    ({ name }) => JSON.stringify(podOf(before, name)) !== JSON.stringify(podOf(now, name)),
  );
  expect(changed.map(({ name }) => name)).toEqual(["api", "job"]);
});

test("a pod has Docker's defaults", () => {
  const result = convert({ web: {} });
  expect(podOf(result).spec).toMatchObject({
    enableServiceLinks: false,
    automountServiceAccountToken: false,
    terminationGracePeriodSeconds: 10,
    securityContext: { seccompProfile: { type: "RuntimeDefault" }, sysctls: [{ name: "net.ipv4.ping_group_range" }] },
  });
  expect(dockerOptionsOf(result)).toEqual({ imageHealthCheck: {} });
});

test("the node gets what pods have no field for", () => {
  const web = {
    user: "git:100",
    ulimits: { core: {}, memlock: -1 },
    healthcheck: { disable: true },
    devices: [{ source: "/dev/dri", target: "/dev/dri/" }],
  };
  expect(dockerOptionsOf(convert({ web }))).toEqual({
    user: "git:100",
    devices: ["/dev/dri"],
    ulimits: { core: { soft: 0, hard: 0 }, memlock: { soft: -1, hard: -1 } },
  });
});

test.each([
  [{ user: "7:8" }, { securityContext: { runAsUser: 7, runAsGroup: 8 } }],
  [{ cap_add: ["cap_net_raw"] }, { securityContext: { capabilities: { add: ["NET_RAW"] } } }],
  [{ security_opt: ["no-new-privileges:true"] }, { securityContext: { allowPrivilegeEscalation: false } }],
  [
    { cpus: 0.5, mem_limit: "1024" },
    { resources: { limits: { cpu: "500m", memory: "1024" }, requests: { cpu: "0", memory: "0" } } },
  ],
  [{ stop_signal: "3" }, { lifecycle: { stopSignal: "SIGQUIT" } }],
  [{ shm_size: "1024", tmpfs: ["/run:size=1m"] }, { volumeMounts: [{ mountPath: "/dev/shm" }, { mountPath: "/run" }] }],
  [
    { healthcheck: { test: ["CMD", "ok"], interval: "1m0.5s" } },
    { readinessProbe: { periodSeconds: 61, timeoutSeconds: 30 } },
  ],
])("%j reaches the container", (web, expected) => {
  expect(containerOf(convert({ web }))).toMatchObject(expected);
});

test("services are ordered, and only those that others wait for are Jobs", () => {
  const waits = {
    db: { condition: "service_healthy" },
    migrate: { condition: "service_completed_successfully" },
    off: {},
  };
  const result = convert({
    app: { depends_on: waits },
    db: { restart: "no" },
    migrate: { restart: "on-failure:2" },
    off: { scale: 0 },
    seed: { restart: "no" },
  });
  expect(result.services.map(({ kind, name }) => `${kind} ${name}`)).toEqual([
    "Deployment db",
    "Job migrate",
    "Deployment off",
    "Deployment app",
    "Deployment seed",
  ]);
  expect(find(result, "Job", "migrate")).toHaveProperty("spec.backoffLimit", 2);
  expect(JSON.parse(podOf(result, "app").metadata?.annotations?.[startAfterAnnotation] ?? "")).toEqual([
    { name: "db", condition: "healthy" },
    { name: "migrate", condition: "completed" },
  ]);
});

test.each([
  [{}, "no"],
  [{ restart: "on-failure:2" }, "on-failure:2"],
  [{ restart: "unless-stopped" }, "unless-stopped"],
  [{ restart: "always", deploy: { restart_policy: { condition: "on-failure", max_attempts: 4 } } }, "on-failure:4"],
])("%j gives the policy %s, and does not change the pod", (web, policy) => {
  const result = convert({ web });
  expect(find(result, "Deployment", "web").metadata.annotations?.[restartAnnotation]).toBe(policy);
  expect(podOf(result)).toEqual(podOf(convert({ web: { restart: "always" } })));
});

test("a service that shares another's network joins its pod", () => {
  const result = convert({ app: { network_mode: "service:vpn", depends_on: { vpn: {} } }, vpn: {} });
  expect(podOf(result, "vpn").spec.containers).toMatchObject([{ name: "vpn" }, { name: "app" }]);
  expect(podOf(result, "vpn").metadata?.annotations?.[startAfterAnnotation]).toBeUndefined();
});

test("a umask reaches the node, also one of 0, and one that was meant as octal is refused", () => {
  for (const umask of [0o27, 0]) expect(dockerOptionsOf(convert({ web: { umask } }))).toMatchObject({ umask });
  expect(refusals({ web: { umask: 777 } })).toContain("services.web.umask: expected an octal mask");
});
