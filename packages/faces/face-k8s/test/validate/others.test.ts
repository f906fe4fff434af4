import { expect, test } from "vitest";

import { faultsOf, faultsOfChange } from "../support/check-object.ts";

const service = (spec: object): object => ({ spec: { ports: [{ port: 80 }], ...spec } });
const backend = { service: { name: "s", port: { number: 80 } } };
const ingress = (rule: object): object => ({ spec: { rules: [rule] } });
const scaled = { scaleTargetRef: { apiVersion: "apps/v1", kind: "Deployment", name: "d" }, maxReplicas: 3 };
const storage = (size: string): object => ({
  spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: size } } },
});

const cases: readonly (readonly [string, string, object, readonly string[]])[] = [
  [
    "Service",
    "with a port twice",
    service({
      ports: [
        { name: "a", port: 80 },
        { name: "b", port: 80 },
      ],
    }),
    [
      'spec.ports[1]: Duplicate value: {"Name":"","Protocol":"TCP","AppProtocol":null,"Port":80,"TargetPort":0,"NodePort":0}',
    ],
  ],
  [
    "Service",
    "with a port of nodes that it does not have",
    service({ ports: [{ port: 80, nodePort: 30_000 }] }),
    ["spec.ports[0].nodePort: Forbidden: may not be used when `type` is 'ClusterIP'"],
  ],
  [
    "Service",
    "that stands for a name and has none",
    service({ type: "ExternalName" }),
    ["spec.externalName: Required value"],
  ],
  [
    "Service",
    "at an address of the node itself",
    service({ externalIPs: ["127.0.0.1"] }),
    ['spec.externalIPs[0]: Invalid value: "127.0.0.1": may not be in the loopback range (127.0.0.0/8, ::1/128)'],
  ],
  [
    "Ingress",
    "for an address",
    ingress({ host: "10.0.0.1", http: { paths: [{ path: "/", pathType: "Prefix", backend }] } }),
    ['spec.rules[0].host: Invalid value: "10.0.0.1": must be a DNS name, not an IP address'],
  ],
  [
    "Ingress",
    "without a type of path",
    ingress({ http: { paths: [{ path: "/", backend }] } }),
    ["spec.rules[0].http.paths[0].pathType: Required value: pathType must be specified"],
  ],
  [
    "Ingress",
    "that leads nowhere",
    {},
    ["spec: Invalid value: null: either `defaultBackend` or `rules` must be specified"],
  ],
  [
    "NetworkPolicy",
    "with an exception that is no part",
    {
      spec: {
        podSelector: {},
        ingress: [{ from: [{ ipBlock: { cidr: "10.0.0.0/16", except: ["10.1.0.0/24"] } }] }],
      },
    },
    ['spec.ingress[0].from[0].ipBlock.except[0]: Invalid value: "10.1.0.0/24": must be a strict subset of `cidr`'],
  ],
  [
    "HorizontalPodAutoscaler",
    "by a resource without a target",
    {
      spec: { ...scaled, metrics: [{ type: "Resource", resource: { name: "cpu", target: { type: "Utilization" } } }] },
    },
    [
      "spec.metrics[0].resource.target.averageUtilization: Required value: must set either a target raw value or a target utilization",
    ],
  ],
  [
    "PodDisruptionBudget",
    "of more than all",
    { spec: { minAvailable: "120%" } },
    ['spec.minAvailable: Invalid value: "120%": must not be greater than 100%'],
  ],
  [
    "ResourceQuota",
    "of something unknown",
    { spec: { hard: { cats: "1" } } },
    [
      'spec.hard[cats]: Invalid value: "cats": must be a standard resource type or fully qualified',
      'spec.hard[cats]: Invalid value: "cats": must be a standard resource for quota',
    ],
  ],
  [
    "ResourceQuota",
    "of pods that end and do not",
    { spec: { hard: { pods: "1" }, scopes: ["Terminating", "NotTerminating"] } },
    ['spec.scopes: Invalid value: ["Terminating","NotTerminating"]: conflicting scopes'],
  ],
  [
    "LimitRange",
    "whose least is more than its most",
    { spec: { limits: [{ type: "Pod", min: { cpu: "2" }, max: { cpu: "1" } }] } },
    ['spec.limits[0].min[cpu]: Invalid value: "2": min value 2 is greater than max value 1'],
  ],
];

test.each(cases)("a %s %s", (kind, _, content, texts) => {
  expect(faultsOf(kind, content)).toEqual(texts);
});

test("a bound claim may grow and is otherwise immutable", () => {
  const bound = (size: string, spec = {}): object => {
    const claim = storage(size) as { readonly spec: object };
    return { spec: { ...claim.spec, ...spec }, status: { phase: "Bound", capacity: { storage: "2Gi" } } };
  };
  expect(faultsOfChange("PersistentVolumeClaim", bound("2Gi"), bound("3Gi"))).toEqual([]);
  expect(faultsOfChange("PersistentVolumeClaim", bound("200Ti"), bound("3Gi"))).toEqual([]);
  expect(faultsOfChange("PersistentVolumeClaim", bound("200Ti"), bound("2Gi"))).toEqual([]);
  const status = { phase: "Bound", capacity: { storage: "2Gi" }, allocatedResources: { storage: "200Ti" } };
  expect(faultsOfChange("PersistentVolumeClaim", { ...bound("200Ti"), status }, bound("2Gi"))).toHaveLength(1);
  expect(faultsOfChange("PersistentVolumeClaim", bound("2Gi"), bound("1Gi"))).toEqual([
    "spec.resources.requests.storage: Forbidden: field can not be less than status.capacity",
  ]);
  const [text = ""] = faultsOfChange("PersistentVolumeClaim", bound("2Gi"), bound("2Gi", { volumeMode: "Block" }));
  expect(text).toMatch(/^spec: Forbidden: spec is immutable after creation/);
});

test("the keys of a ConfigMap are checked when it changes, too", () => {
  const [text = ""] = faultsOfChange("ConfigMap", { data: { a: "1" } }, { data: { "a b": "1" } });
  expect(text).toMatch(/^data\[a b\]: Invalid value: "a b": a valid config key must consist of/);
});

test("an object that breaks newer rules can still be labelled", () => {
  const broken = { spec: { hard: { cats: "1" } } };
  expect(faultsOfChange("ResourceQuota", broken, { ...broken, metadata: { name: "x", labels: { a: "b" } } })).toEqual(
    [],
  );
});
