import { describe, expect, test } from "vitest";

import { faultsOf, faultsOfChange, warningsFor } from "../support/check-object.ts";

const container = { name: "c", image: "i" };
const pod = (spec: object): object => ({ spec: { containers: [container], ...spec } });
const withContainer = (part: object): object => pod({ containers: [{ ...container, ...part }] });

/** A part of a pod's spec, and what Kubernetes says of it. */
const specs: readonly (readonly [string, object, readonly string[]])[] = [
  ["a pod with nothing but a container", {}, []],
  ["no containers", { containers: [] }, ["spec.containers: Required value"]],
  [
    "a volume of two types",
    { volumes: [{ name: "v", emptyDir: {}, hostPath: { path: "/x" } }] },
    ["spec.volumes[0].hostPath: Forbidden: may not specify more than 1 volume type"],
  ],
  ["a volume of no type", { volumes: [{ name: "v" }] }, []],
  [
    "a secret's file outside of its volume",
    { volumes: [{ name: "v", secret: { secretName: "s", items: [{ key: "k", path: "../x" }] } }] },
    ["spec.volumes[0].secret.items[0].path: Invalid value: \"../x\": must not contain '..'"],
  ],
  [
    "two sources that write one file",
    {
      volumes: [
        {
          name: "v",
          projected: {
            sources: [
              { secret: { name: "s", items: [{ key: "k", path: "p" }] } },
              { configMap: { name: "m", items: [{ key: "k", path: "p" }] } },
            ],
          },
        },
      ],
    },
    ['spec.volumes[0].projected: Invalid value: "m": conflicting duplicate paths'],
  ],
  [
    "a toleration of everything that does not say so",
    { tolerations: [{ operator: "Equal", value: "x" }] },
    [
      'spec.tolerations[0].operator: Invalid value: "Equal": operator must be Exists when `key` is empty, which means "match all values and all keys"',
    ],
  ],
  [
    "an affinity without terms",
    {
      affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [] } } },
    },
    [
      "spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms: Required value: must have at least one node selector term",
    ],
  ],
  [
    "pods spread over nothing",
    { topologySpreadConstraints: [{ maxSkew: 0, whenUnsatisfiable: "Never" }] },
    [
      "spec.topologySpreadConstraints[0].maxSkew: Invalid value: 0: must be greater than zero",
      "spec.topologySpreadConstraints[0].topologyKey: Required value: can not be empty",
      'spec.topologySpreadConstraints[0].whenUnsatisfiable: Unsupported value: "Never": supported values: "DoNotSchedule", "ScheduleAnyway"',
    ],
  ],
  [
    "its own name servers without any",
    { dnsPolicy: "None" },
    ["spec.dnsConfig: Required value: must provide `dnsConfig` when `dnsPolicy` is None"],
  ],
  [
    "a line break in an option of the resolver",
    { dnsConfig: { options: [{ name: "ndots", value: "1\nnameserver" }] } },
    [
      "spec.dnsConfig.options[0].value: Invalid value: \"1\\nnameserver\": must not contain white space, control characters, '#' or ';'",
    ],
  ],
  [
    "a line break in the host name",
    { hostnameOverride: "a\nb" },
    [expect.stringMatching(/^spec.hostnameOverride: Invalid/)],
  ],
  [
    "an init container with the name of another",
    { initContainers: [container] },
    ['spec.initContainers[0].name: Duplicate value: "c"'],
  ],
];

test.each(specs)("%s", (_, spec, texts) => {
  expect(faultsOf("Pod", pod(spec))).toEqual(texts);
});

/** A part of a container, and what Kubernetes says of it. */
const containers: readonly (readonly [string, object, readonly string[]])[] = [
  [
    "a variable from a field that pods do not show",
    { env: [{ name: "A", valueFrom: { fieldRef: { fieldPath: "metadata.labels" } } }] },
    [
      'spec.containers[0].env[0].valueFrom.fieldRef.fieldPath: Unsupported value: "metadata.labels": supported values: "metadata.name", "metadata.namespace", "metadata.uid", "spec.nodeName", "spec.serviceAccountName", "status.hostIP", "status.hostIPs", "status.podIP", "status.podIPs"',
    ],
  ],
  [
    "a variable from a label",
    { env: [{ name: "A", valueFrom: { fieldRef: { fieldPath: "metadata.labels['a']" } } }] },
    [],
  ],
  [
    "variables from nowhere",
    { envFrom: [{}] },
    ['spec.containers[0].envFrom: Invalid value: "": must specify one of: `configMapRef` or `secretRef`'],
  ],
  [
    "a readiness probe that has a say in how the container ends",
    { readinessProbe: { exec: { command: ["x"] }, terminationGracePeriodSeconds: 5 } },
    [
      "spec.containers[0].readinessProbe.terminationGracePeriodSeconds: Invalid value: 5: must not be set for readinessProbes",
    ],
  ],
  [
    "a device of which there is no limit",
    { resources: { requests: { "example.com/gpu": "1" } } },
    ["spec.containers[0].resources.limits: Required value: Limit must be set for non overcommitable resources"],
  ],
  [
    "half a device",
    { resources: { limits: { "example.com/gpu": "500m" } } },
    [
      'spec.containers[0].resources.limits[example.com/gpu]: Invalid value: "500m": must be an integer',
      'spec.containers[0].resources.requests[example.com/gpu]: Invalid value: "500m": must be an integer',
    ],
  ],
  [
    "all rights without the right to more",
    { securityContext: { privileged: true, allowPrivilegeEscalation: false } },
    [
      'spec.containers[0].securityContext: Invalid value: {"Capabilities":null,"Privileged":true,"SELinuxOptions":null,"WindowsOptions":null,"RunAsUser":null,"RunAsGroup":null,"RunAsNonRoot":null,"ReadOnlyRootFilesystem":null,"AllowPrivilegeEscalation":false,"ProcMount":null,"SeccompProfile":null,"AppArmorProfile":null}: cannot set `allowPrivilegeEscalation` to false and `privileged` to true',
    ],
  ],
  [
    "one port of the node twice",
    {
      ports: [
        { containerPort: 1, hostPort: 80 },
        { containerPort: 2, hostPort: 80 },
      ],
    },
    ['spec.containers[0].ports[1].hostPort: Duplicate value: "TCP//80"'],
  ],
];

test.each(containers)("a container with %s", (_, part, texts) => {
  expect(faultsOf("Pod", withContainer(part))).toEqual(texts);
});

describe("a pod that runs", () => {
  test("may change its image but not its command", () => {
    expect(faultsOfChange("Pod", pod({}), withContainer({ image: "j" }))).toEqual([]);
    const [text = ""] = faultsOfChange("Pod", pod({}), withContainer({ command: ["x"] }));
    expect(text).toMatch(/^spec: Forbidden: pod updates may not change fields other than/);
  });

  test("may keep or lose its pinned images, but not get others", () => {
    const pinned = (pins?: string) => ({
      ...pod({}),
      metadata: { name: "x", annotations: pins === undefined ? {} : { "revoada.dev/pinned-images": pins } },
    });
    expect(faultsOfChange("Pod", pinned("1"), pinned("1"))).toEqual([]);
    expect(faultsOfChange("Pod", pinned("1"), pinned())).toEqual([]);
    for (const before of [pinned(), pinned("1")])
      expect(faultsOfChange("Pod", before, pinned("2"))).toEqual([expect.stringContaining("can only be removed")]);
  });

  test("may add tolerations but not remove them", () => {
    const toleration = { key: "a", operator: "Exists", effect: "NoExecute" };
    const tolerant = pod({ tolerations: [toleration] });
    expect(faultsOfChange("Pod", tolerant, pod({ tolerations: [{ ...toleration, tolerationSeconds: 5 }] }))).toEqual(
      [],
    );
    expect(faultsOfChange("Pod", tolerant, pod({}))).toEqual([
      "spec.tolerations: Forbidden: existing toleration can not be modified except its tolerationSeconds",
    ]);
  });

  test("cannot remove ephemeral containers", () => {
    const looked = pod({ ephemeralContainers: [{ name: "d", image: "i" }] });
    expect(faultsOfChange("Pod", pod({}), looked, "ephemeralcontainers")).toEqual([]);
    expect(faultsOfChange("Pod", looked, pod({}), "ephemeralcontainers")).toEqual([
      'spec.ephemeralContainers: Forbidden: existing ephemeral containers "d" may not be removed\n',
    ]);
  });
});

test("a shadowed environment variable causes a warning", () => {
  const env = [
    { name: "A", value: "1" },
    { name: "A", value: "2" },
    { name: "A", value: "$(A)3" },
  ];
  expect(warningsFor("Pod", withContainer({ env }))).toEqual([
    'spec.containers[0].env[1]: hides previous definition of "A", which may be dropped when using apply',
  ]);
});

test("pod-level resources cause a warning", () => {
  const spec = { containers: [{ name: "a", image: "a" }], resources: { limits: { cpu: "1" } } };
  expect(warningsFor("Pod", { spec })).toEqual(["spec.resources: has no effect on this cluster"]);
});

test("fields that nothing honours cause a warning, by the pod's runtime", () => {
  const main = {
    name: "a",
    command: ["serve"],
    ports: [{ containerPort: 1, hostPort: 1, protocol: "SCTP" }],
    volumeMounts: [{ name: "data", mountPath: "/data", readOnly: true, recursiveReadOnly: "Enabled" }],
  };
  const spec = {
    hostAliases: [{ ip: "192.0.2.1" }],
    securityContext: { supplementalGroupsPolicy: "Merge" },
    volumes: [
      { name: "data", image: { reference: "data:1" } },
      { name: "disk", fc: { wwids: ["1"] } },
      { name: "shared", nfs: { server: "nas", path: "/" } },
      { name: "inline", csi: { driver: "d" } },
    ],
  };
  const common = [
    "spec.containers[0].volumeMounts[0].recursiveReadOnly: has no effect on this cluster",
    "spec.containers[0].ports[0].hostPort: has no effect on this cluster",
  ];
  const refused = (field: string) =>
    `spec.volumes${field}: is not supported on this cluster, so the pod will not start`;
  expect(warningsFor("Pod", { spec: { ...spec, containers: [{ ...main, image: "a" }] } })).toEqual([
    ...common,
    refused("[1].fc"),
  ]);
  expect(warningsFor("Pod", { spec: { ...spec, containers: [main] } })).toEqual([
    ...common,
    "spec.hostAliases: has no effect on a pod that runs as processes",
    refused("[0].image"),
    refused("[1].fc"),
  ]);
});

test("isolation that processes do not get causes a warning, and the same in a container does not", () => {
  const securityContext = {
    seccompProfile: { type: "RuntimeDefault" },
    allowPrivilegeEscalation: false,
    capabilities: { add: ["NET_BIND_SERVICE", "NET_ADMIN"] },
  };
  const isolated = { name: "a", command: ["a"], securityContext };
  expect(warningsFor("Pod", { spec: { containers: [isolated] } })).toEqual([
    "spec.containers[0].securityContext.seccompProfile: not enforced for processes",
    "spec.containers[0].securityContext.capabilities.add: NET_ADMIN is granted to processes only on nodes with --processes own-user",
  ]);
  expect(warningsFor("Pod", { spec: { containers: [{ ...isolated, image: "a" }] } })).toEqual([]);
});

test("fsGroupChangePolicy causes a warning in a template whose pods can have no CSI volume", () => {
  const template = pod({ securityContext: { fsGroupChangePolicy: "Always" } });
  expect(warningsFor("StatefulSet", { spec: { template } })).toEqual([
    "spec.template.spec.securityContext.fsGroupChangePolicy: has no effect on this cluster",
  ]);
  const volumeClaimTemplates = [{ metadata: { name: "data" } }];
  expect(warningsFor("StatefulSet", { spec: { template, volumeClaimTemplates } })).toEqual([]);
});
