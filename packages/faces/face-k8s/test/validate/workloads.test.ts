import { expect, test } from "vitest";

import { faultsOf, faultsOfChange } from "../support/check-object.ts";

const template = (spec: object = {}): object => ({
  metadata: { labels: { a: "b" } },
  spec: { containers: [{ name: "c", image: "i" }], ...spec },
});
const selecting = (spec: object = {}): object => ({
  spec: { selector: { matchLabels: { a: "b" } }, template: template(), ...spec },
});
const job = (spec: object = {}): object => ({ spec: { template: template({ restartPolicy: "Never" }), ...spec } });

const claims = [
  { metadata: { name: "data" }, spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } } },
];
const mounting = template({
  containers: [{ name: "c", image: "i", volumeMounts: [{ name: "data", mountPath: "/data" }] }],
});

const cases: readonly (readonly [string, string, object, readonly string[]])[] = [
  ["StatefulSet", "that mounts what it claims", selecting({ volumeClaimTemplates: claims, template: mounting }), []],
  [
    "StatefulSet",
    "that mounts what it does not claim",
    selecting({ template: mounting }),
    ['spec.template.spec.containers[0].volumeMounts[0].name: Not found: "data"'],
  ],
  [
    "StatefulSet",
    "with a strategy of deployments",
    selecting({ updateStrategy: { type: "Recreate" } }),
    [
      'spec.updateStrategy: Invalid value: {"Type":"Recreate","RollingUpdate":null}: must be \'RollingUpdate\' or \'OnDelete\'',
    ],
  ],
  [
    "Deployment",
    "that may not replace any pod",
    selecting({ strategy: { rollingUpdate: { maxSurge: 0, maxUnavailable: "0%" } } }),
    ['spec.strategy.rollingUpdate.maxUnavailable: Invalid value: "0%": may not be 0 when `maxSurge` is 0'],
  ],
  [
    "DaemonSet",
    "that replaces pods in both ways",
    selecting({ updateStrategy: { rollingUpdate: { maxSurge: 1, maxUnavailable: 1 } } }),
    ["spec.updateStrategy.rollingUpdate.maxSurge: Invalid value: 1: may not be set when maxUnavailable is non-zero"],
  ],
  [
    "Job",
    "with indexes and no number of them",
    job({ completionMode: "Indexed", parallelism: 2 }),
    ["spec.completions: Required value: when completion mode is Indexed"],
  ],
  [
    "Job",
    "whose rule for failures matches nothing",
    job({ podFailurePolicy: { rules: [{ action: "Ignore" }] } }),
    ["spec.podFailurePolicy.rules[0]: Invalid value: specifying one of OnExitCodes and OnPodConditions is required"],
  ],
  [
    "CronJob",
    "at the 61st minute",
    { spec: { schedule: "61 * * * *", jobTemplate: job() } },
    ['spec.schedule: Invalid value: "61 * * * *": end of range (61) above maximum (59): 61'],
  ],
  [
    "CronJob",
    "on a day that there is not",
    { spec: { schedule: "0 0 * * xyz", jobTemplate: job() } },
    [
      'spec.schedule: Invalid value: "0 0 * * xyz": failed to parse int from xyz: strconv.Atoi: parsing "xyz": invalid syntax',
    ],
  ],
  ["CronJob", "on workdays", { spec: { schedule: "*/5 8-17 * * mon-fri", jobTemplate: job() } }, []],
];

test.each(cases)("a %s %s", (kind, _, content, texts) => {
  expect(faultsOf(kind, content)).toEqual(texts);
});

test("a StatefulSet's claim templates are immutable", () => {
  const [text = ""] = faultsOfChange("StatefulSet", selecting(), selecting({ volumeClaimTemplates: claims }));
  expect(text).toMatch(/^spec: Forbidden: updates to statefulset spec for fields other than 'replicas', /);
});

test("a Job's template is immutable unless the Job is suspended", () => {
  const moved = { template: template({ restartPolicy: "Never", nodeSelector: { a: "b" } }) };
  expect(faultsOfChange("Job", job(), job(moved))[0]).toMatch(/^spec.template: Invalid value: .*: field is immutable$/);
  expect(faultsOfChange("Job", job({ suspend: true }), job({ suspend: true, ...moved }))).toEqual([]);
});
