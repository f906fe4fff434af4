import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { connectNode } from "../src/client.ts";
import { desk, type Desk, type Done } from "./desk.ts";

const releases: (() => void | Promise<void>)[] = [];
let folder: string;
let run: Desk["run"];

beforeAll(async () => {
  ({ folder, run } = await desk({}, (undo) => releases.unshift(undo)));
});

afterAll(async () => {
  for (const release of releases) await release();
});

function apply(text: string, name = "a.yaml", ...flags: readonly string[]): Promise<Done> {
  writeFileSync(join(folder, name), text);
  return run(["apply", "-f", name, ...flags]);
}

function deployment({ type = "apps/v1, kind: Deployment", spec = "replicas: 0", command = "[sleep]", metadata = "" }) {
  const template = `{metadata: {labels: {a: b}${metadata}}, spec: {containers: [{name: c, command: ${command}}]}}`;
  return `{apiVersion: ${type}, metadata: {name: web}, spec: {${spec}, selector: {matchLabels: {a: b}}, template: ${template}}}`;
}

const cronJob = (
  schedule: string,
  version = "v1",
) => `{apiVersion: batch/${version}, kind: CronJob, metadata: {name: c},
  spec: {schedule: "${schedule}", suspend: true, jobTemplate: {spec: {template: {spec: {restartPolicy: Never, containers: [{name: c, image: a}]}}}}}}`;

const definition = `{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: lamps.example.com},
  spec: {group: example.com, scope: Namespaced, names: {kind: Lamp, plural: lamps}, versions: [{name: v1, served: true, storage: true,
  schema: {openAPIV3Schema: {type: object, properties: {watts: {type: integer}}}}}]}}\n---\n`;

describe("apply", () => {
  test.for([
    ["a count in quotes", deployment({ spec: 'replicas: "2"' }), "spec.replicas"],
    ["a number as an argument", deployment({ command: "[sleep, 600]" }), "command"],
    ["a face's annotation", deployment({ metadata: ", annotations: {revoada.dev/worker: nomad}" }), "is reserved"],
    [
      "a misspelt annotation",
      "{apiVersion: v1, kind: Pod, metadata: {name: x, annotations: {revoada.dev/backup-exlude: d}}, spec: {containers: [{name: a, image: a}]}}",
      "did you mean revoada.dev/backup-exclude?",
    ],
    [
      "a misspelt annotation in a template",
      deployment({ metadata: ', annotations: {revoada.dev/singelton: "true"}' }),
      "did you mean revoada.dev/singleton?",
    ],
    ["a schedule without a unit", cronJob("@every 1h30"), "invalid duration"],
    ["a Service without ports", "{apiVersion: v1, kind: Service, metadata: {name: s}}", "spec.ports: Required value"],
    [
      "a custom resource against its definition",
      `${definition}{apiVersion: example.com/v1, kind: Lamp, metadata: {name: l}, watts: x}`,
      "watts",
    ],
    [
      "a Program without processes",
      "{apiVersion: supervisor.revoada.dev/v1, kind: Program, metadata: {name: p}, spec: {}}",
      "expected a name",
    ],
    [
      "a UnitFile without a path",
      "{apiVersion: systemd.revoada.dev/v1, kind: UnitFile, metadata: {name: u}, spec: {}}",
      "spec.path",
    ],
    [
      "a Nomad job without groups",
      "{apiVersion: nomad.revoada.dev/v1, kind: Job, metadata: {name: j, namespace: default}, spec: {ID: j}}",
      "task groups",
    ],
    ["a kind in lower case", deployment({ type: "apps/v1, kind: deployment" }), "did you mean apps/v1 Deployment?"],
    ["a misspelled kind", deployment({ type: "apps/v1, kind: Deploymnet" }), "did you mean apps/v1 Deployment?"],
    [
      "a removed group",
      deployment({ type: "extensions/v1beta1, kind: Deployment" }),
      "did you mean apps/v1 Deployment?",
    ],
    ["an unknown field", deployment({ spec: "replicas: 0, replcas: 2" }), 'unknown field "spec.replcas"'],
    [
      "an unknown field of a custom resource",
      `${definition}{apiVersion: example.com/v1, kind: Lamp, metadata: {name: l}, wats: 1}`,
      'unknown field "wats"',
    ],
    ...[
      "supervisor.revoada.dev/v1, kind: Program",
      "systemd.revoada.dev/v1, kind: UnitFile",
      "nomad.revoada.dev/v1, kind: Job",
    ].map(
      (type) =>
        [
          `an unknown field in ${type}`,
          `{apiVersion: ${type}, metadata: {name: p}, sepc: {}}`,
          'unknown field "sepc"',
        ] as const,
    ),
    [
      "a seccomp profile for a process",
      deployment({ command: "[sleep], securityContext: {seccompProfile: {type: RuntimeDefault}}" }),
      "not enforced for processes",
    ],
  ] as const)("refuses %s, and stores nothing", async ([, text, reason]) => {
    const { code, err } = await apply(`{kind: Rack, name: beside}\n---\n${text}`);
    expect([code, err]).toEqual([2, expect.stringMatching(/^error FORMAT_INVALID: a\.yaml: /)]);
    expect(err).toContain(reason);
    expect((await run("get Rack beside")).code).toBe(4);
  });

  const service = "[Service]\nExecStart=/bin/true\n";
  test.for([
    [
      "a.json",
      '{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "a"}, "date": {}}',
      'unknown field "date"',
    ],
    ["a.hcl", 'apiVersion = "v1"\nkind = "ConfigMap"\nmetadata = { name = "a" }\ndate = {}', 'unknown field "date"'],
    ["a.conf", "[program:a]\ncommand=x\nusr=nobody", "unknown option usr"],
    ["a.conf", "[progam:a]\ncommand=x", "unknown section [progam:a]"],
    ["a.conf", "[program:a]\ncommand=x\nstdout_syslog=true", "stdout_syslog is not supported"],
    ["a.service", `${service}Usr=nobody`, "Unknown key 'Usr' in section [Service]"],
    ["a.service", `${service}MemoryMax=much`, "Failed to parse MemoryMax=much"],
    ["a.service", `${service}SystemCallFilter=@basic-io`, "cannot enforce SystemCallFilter="],
  ] as const)("refuses what it would drop of %s: %j", async ([name, text, reason]) => {
    expect(await apply(text, name)).toMatchObject({ code: 2, out: "", err: expect.stringContaining(reason) });
  });

  test("takes a unit with a sandbox once a drop-in hands it to the host, and one with only harmless settings", async () => {
    mkdirSync(join(folder, "boxed.service.d"));
    await apply("[X-Revoada]\nManager=host", "boxed.service.d/host.conf");
    expect(await apply(`${service}PrivateDevices=yes`, "boxed.service")).toMatchObject({ code: 0, err: "" });
    expect(await apply(`${service}SyslogLevel=info`, "plain.service")).toMatchObject({
      code: 0,
      err: expect.stringContaining("SyslogLevel="),
    });
  });

  test("stores an invalid resource with --allow-invalid, and warns", async () => {
    const done = await apply(
      "{apiVersion: v1, kind: ConfigMap, metadata: {name: n1}, data: {a: 1}}",
      "a.yaml",
      "--allow-invalid",
    );
    expect(done).toMatchObject({
      code: 0,
      out: expect.stringContaining("created"),
      err: expect.stringMatching(/^warning: /),
    });
  });

  const baseline =
    "{apiVersion: v1, kind: Namespace, metadata: {name: safe, labels: {pod-security.kubernetes.io/enforce: baseline}}}";
  test.for([
    [
      "a removed version",
      cronJob("@midnight", "v1beta1"),
      "batch/v1beta1 is not served, so this is read as batch/v1 CronJob",
    ],
    [
      "a kind without effect",
      "{apiVersion: resource.k8s.io/v1, kind: DeviceClass, metadata: {name: p}, spec: {}}",
      "no effect",
    ],
    [
      "Pod Security",
      `${baseline}\n---\n${deployment({}).replace("name: web", "name: web, namespace: safe")}`,
      "would violate PodSecurity",
    ],
    ["a word that YAML 1.2 leaves as text", "kind: Host\nname: oslo\ncountry: no\n", "a.yaml:3: no is read as false"],
    [
      "a number that YAML 1.2 reads as decimal",
      `${baseline}\n---\nkind: Host\nname: oslo\nroom: 010\n`,
      "a.yaml:5: 010 is read as 8",
    ],
  ] as const)("warns about %s", async ([, text, warning]) => {
    expect(await apply(text)).toMatchObject({ code: 0, err: expect.stringContaining(warning) });
  });

  test.for([
    "{apiVersion: v1, kind: Room, metadata: {name: r}, lit: true, note: 'no', rank: !!str 010}",
    "{apiVersion: serving.knative.dev/v1, kind: Service, metadata: {name: s}}",
    "{apiVersion: v1, kind: ConfigMap, metadata: {name: quiet}, immutable: no}",
    "{kind: Deployment, name: mine}",
  ])("has nothing to say about %s", async (text) => {
    expect(await apply(text)).toMatchObject({ code: 0, err: "" });
  });

  test("prints the warnings of nomad job run, and what the cluster lacks for the job", async () => {
    const task = 'task "t" {\ndriver = "docker"\nconfig {\nimage = "a"\nlabels = { a = "b" }\n}\n}';
    const { code, err } = await apply(`job "j" {\nnamespace = "none"\ngroup "g" {\n${task}\n}\n}`, "j.nomad");
    expect([code, err]).toEqual([
      0,
      expect.stringMatching(/labels[^]*will not be registered: .*nonexistent namespace "none"/),
    ]);
  });

  test("updates a resource that an early release stored without a namespace, and makes no second one", async () => {
    const text = (value: string) => `{apiVersion: v1, kind: ConfigMap, metadata: {name: early}, data: {a: ${value}}}`;
    await using node = await connectNode(join(folder, "data"));
    await node.face.apply({ format: "yaml", body: Buffer.from(text("b")), source: "old" });
    expect(await apply(text("c"))).toMatchObject({
      out: expect.stringMatching(/ConfigMap early +updated/),
      err: expect.stringContaining("stays without a namespace"),
    });
    expect((await run("list ConfigMap")).out.match(/early/g)).toHaveLength(1);
  });
});

describe("list", () => {
  test.for(["Job", "Deploy", "Unit", "Program", "Secrets"])("shows a user's own kind %s", async (kind) => {
    await apply(`{kind: ${kind}, name: own}`);
    for (const command of ["list", "get"]) expect((await run([command, kind])).out).toContain("own");
    expect((await run(["list", kind])).out).not.toContain("nomad");
  });

  test("is empty for an own kind without resources", async () => {
    expect(await run("list Spaceship")).toMatchObject({ code: 0, out: "no resources\n" });
  });
});
