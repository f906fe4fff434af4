import type { Pod } from "@revoada/workload/objects";
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { withDefaults } from "../src/defaults/with-defaults.ts";
import type { Deployment, StatefulSet } from "../src/types/apps.ts";
import type { Container } from "../src/types/container.ts";
import type { Service } from "../src/types/service.ts";

const metadata = { name: "web", namespace: "shop" };

function pod(spec: Partial<Pod["spec"]> & { readonly containers: readonly Container[] }): Pod {
  return { apiVersion: "v1", kind: "Pod", metadata, spec };
}

test("a deployment with nothing but a template is completed as kube-apiserver does", () => {
  const deployment: Deployment = {
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata,
    spec: {
      selector: { matchLabels: { app: "web" } },
      template: { metadata: { labels: { app: "web" } }, spec: { containers: [{ name: "web", image: "web:1" }] } },
    },
  };
  expect(withDefaults(deployment).spec).toEqual({
    progressDeadlineSeconds: 600,
    replicas: 1,
    revisionHistoryLimit: 10,
    selector: { matchLabels: { app: "web" } },
    strategy: { type: "RollingUpdate", rollingUpdate: { maxSurge: "25%", maxUnavailable: "25%" } },
    template: {
      metadata: { labels: { app: "web" } },
      spec: {
        containers: [
          {
            name: "web",
            image: "web:1",
            imagePullPolicy: "IfNotPresent",
            resources: {},
            terminationMessagePath: "/dev/termination-log",
            terminationMessagePolicy: "File",
          },
        ],
        dnsPolicy: "ClusterFirst",
        restartPolicy: "Always",
        schedulerName: "default-scheduler",
        securityContext: {},
        terminationGracePeriodSeconds: 30,
      },
    },
  });
});

describe("the pull policy", () => {
  test.each([
    ["busybox", "Always"],
    ["busybox:latest", "Always"],
    ["registry:5000/busybox", "Always"],
    ["busybox:1.36", "IfNotPresent"],
    ["registry:5000/a/b:2", "IfNotPresent"],
    [`busybox@sha256:${"0".repeat(64)}`, "IfNotPresent"],
  ])("of %s is %s", (image, expected) => {
    const { containers } = withDefaults(pod({ containers: [{ name: "a", image }] })).spec;
    expect(containers[0]?.imagePullPolicy).toBe(expected);
  });
});

test("requests default to limits in a pod, but not in a template", () => {
  const resources = { limits: { cpu: "1", memory: "1Gi" }, requests: { cpu: "500m" } };
  const containers = [{ name: "a", image: "a:1", resources }];
  expect(withDefaults(pod({ containers })).spec.containers[0]?.resources?.requests).toEqual({
    cpu: "500m",
    memory: "1Gi",
  });
  const statefulSet: StatefulSet = {
    apiVersion: "apps/v1",
    kind: "StatefulSet",
    metadata,
    spec: { selector: {}, template: { spec: { containers } } },
  };
  const { spec } = withDefaults(statefulSet);
  expect(spec.template.spec.containers[0]?.resources).toEqual(resources);
  expect(spec.updateStrategy).toEqual({ type: "RollingUpdate", rollingUpdate: { partition: 0, maxUnavailable: 1 } });
});

test("probes, ports, variables and volumes are completed", () => {
  const { spec } = withDefaults(
    pod({
      hostNetwork: true,
      containers: [
        {
          name: "a",
          image: "a:1",
          ports: [{ containerPort: 80 }],
          env: [{ name: "N", valueFrom: { fieldRef: { fieldPath: "metadata.name" } } }],
          readinessProbe: { httpGet: { port: 80 }, periodSeconds: 3 },
        },
      ],
      volumes: [{ name: "scratch" }, { name: "settings", configMap: { name: "settings" } }],
    }),
  );
  expect(spec.containers[0]).toMatchObject({
    ports: [{ containerPort: 80, hostPort: 80, protocol: "TCP" }],
    env: [{ name: "N", valueFrom: { fieldRef: { apiVersion: "v1", fieldPath: "metadata.name" } } }],
    readinessProbe: {
      httpGet: { port: 80, path: "/", scheme: "HTTP" },
      timeoutSeconds: 1,
      periodSeconds: 3,
      successThreshold: 1,
      failureThreshold: 3,
    },
  });
  expect(spec.volumes).toEqual([
    { name: "scratch", emptyDir: {} },
    { name: "settings", configMap: { name: "settings", defaultMode: 420 } },
  ]);
});

test("targetPort defaults to port", () => {
  const service: Service = { apiVersion: "v1", kind: "Service", metadata, spec: { ports: [{ port: 80 }] } };
  expect(withDefaults(service).spec).toEqual({
    internalTrafficPolicy: "Cluster",
    ports: [{ port: 80, protocol: "TCP", targetPort: 80 }],
    sessionAffinity: "None",
    type: "ClusterIP",
  });
});

test("applying defaults is idempotent", async () => {
  const container = fc.record(
    {
      name: fc.constant("a"),
      image: fc.constantFrom("a", "a:1"),
      resources: fc.constantFrom({}, { limits: { cpu: 1 } }),
      livenessProbe: fc.constantFrom({}, { httpGet: { port: "web" } }, { tcpSocket: { port: 1 } }),
      ports: fc.constantFrom([], [{ containerPort: 1 }]),
    },
    { requiredKeys: ["name"] },
  );
  const spec = fc.record(
    {
      containers: fc.array(container, { maxLength: 2 }),
      hostNetwork: fc.boolean(),
      serviceAccountName: fc.constantFrom("", "robot"),
      volumes: fc.constantFrom([], [{ name: "a" }], [{ name: "b", hostPath: { path: "/" } }]),
    },
    { requiredKeys: ["containers"] },
  );
  await fc.assert(
    fc.property(spec, (given) => {
      const once = withDefaults(pod(given));
      expect(withDefaults(once)).toEqual(once);
    }),
  );
});
