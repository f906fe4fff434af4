import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Prediction } from "@revoada/what-if";
import type { Node } from "@revoada/workload/internal/objects";
import { isPodReady, type Pod } from "@revoada/workload/objects";
import { expect, test } from "vitest";
import { revoada } from "./cli.ts";
import { formedFleet, workspace } from "./daemons.ts";
import type { Daemon } from "./fleet.ts";

const run = (daemon: Daemon, ...words: string[]) => revoada(...words, "--data-dir", daemon.directory);

async function succeed(daemon: Daemon, ...words: string[]): Promise<void> {
  const { code, err } = await run(daemon, ...words);
  expect(code, err).toBe(0);
}

async function list<Type>(daemon: Daemon, kind: string): Promise<readonly Type[]> {
  const { items } = await daemon.ask(({ face }) => face.list({ kind }, { format: "json" }));
  return items.map(({ body }) => JSON.parse(Buffer.from(body).toString()) as Type);
}

async function readyNodes(daemon: Daemon): Promise<readonly (string | undefined)[]> {
  return (await list<Pod>(daemon, "Pod")).filter(isPodReady).map(({ spec }) => spec.nodeName);
}

async function predict(daemon: Daemon, lost: Daemon): Promise<Prediction> {
  const { code, out, err } = await run(daemon, "what-if", lost.name, "-o", "json");
  expect(err).toBe("");
  const [prediction] = JSON.parse(out).predictions as [Prediction];
  expect(code).toBe(prediction.survives ? 0 : 1);
  return prediction;
}

const job = (name: string) => `job "${name}" {
  task "main" {
    driver = "raw_exec"
    config {
      command = "/bin/sleep"
      args = ["600"]
    }
  }
}`;

const secret = (key: string) => `
apiVersion: v1
kind: Secret
metadata: { name: login }
data: { ${key}: eA== }
`;
const variable = "{ name: PASSWORD, valueFrom: { secretKeyRef: { name: login, key: password } } }";

const deployment = (name: string, placement = "") => `
apiVersion: apps/v1
kind: Deployment
metadata: { name: ${name} }
spec:
  selector: { matchLabels: { app: ${name} } }
  template:
    metadata: { labels: { app: ${name} } }
    spec: { containers: [{ name: main, command: [sleep, "600"], env: [${variable}] }], ${placement} }
`;

/** Its pods are those of `backend`, and it reviews the new pods of web. */
const webhook = (backend: string) => `
apiVersion: v1
kind: Service
metadata: { name: hook }
spec: { clusterIP: None, selector: { app: ${backend} }, ports: [{ port: 443 }] }
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: { name: hook }
webhooks:
  - name: hook.example.com
    admissionReviewVersions: [v1]
    sideEffects: None
    clientConfig: { service: { namespace: default, name: hook } }
    objectSelector: { matchLabels: { app: web } }
    rules: [{ operations: [CREATE], apiGroups: [""], apiVersions: [v1], resources: [pods] }]
`;

test("what-if tells where the programs of every face go, and the loss then does that", async () => {
  const directory = workspace();
  const extraArguments = ["--processes", "own-user", "--face", "systemd"];
  const fleet = await formedFleet({ directory, size: 3, extraArguments });
  const [victim, heir, cordoned] = fleet.daemons as [Daemon, Daemon, Daemon];
  const apply = (name: string, text: string): Promise<void> => {
    writeFileSync(join(directory, name), text);
    return succeed(heir, "apply", "-f", join(directory, name));
  };
  // A busy voter may miss both questions, and then counts as unable to vote.
  const outputOf = (...words: string[]) => expect.poll(async () => (await run(heir, ...words)).out);
  const down = async () => (await predict(heir, victim)).outages.map(({ id, reason }) => `${id} ${reason}`).toSorted();
  for (const { name } of [heir, cordoned]) await succeed(heir, "formation", "propose", "cordon", name);
  const closed = async () => (await list<Node>(heir, "Node")).filter(({ spec }) => spec?.unschedulable);
  await expect.poll(closed).toHaveLength(2);
  await apply("login.yaml", secret("password"));
  await apply("web.yaml", deployment("web"));
  await apply("pinned.yaml", deployment("pinned", `nodeName: ${victim.name}`));
  await apply("api.nomad.hcl", job("api"));
  await apply("queue.conf", "[program:queue]\ncommand=/bin/sleep 600\n");
  await apply("mail.service", "[Service]\nExecStart=/bin/sleep 600\n");
  await succeed(heir, "systemctl", "start", "mail");
  await expect.poll(() => readyNodes(heir)).toEqual(Array(5).fill(victim.name));
  await expect.poll(down).toHaveLength(5);

  await succeed(heir, "formation", "propose", "restore", heir.name);
  const pinned = "program/deployment/default/pinned not-replaced";
  await apply("hook.yaml", webhook("pinned"));
  await expect.poll(down).toEqual([pinned, "program/deployment/default/web admission"]);
  // A webhook does not hold up its own pods.
  await apply("hook.yaml", webhook("web"));
  await expect.poll(down).toEqual([pinned]);
  await succeed(heir, "delete", "validatingwebhookconfiguration", "hook");

  await succeed(heir, "delete", "secret", "login");
  await apply("login.yaml", secret("renamed"));
  await outputOf("risk", "list").toContain("add the key password to the Secret default/login");
  await apply("login.yaml", secret("password"));

  const moving = async () =>
    (await predict(heir, victim)).programs.flatMap(({ face, to }) => (to === heir.name ? face : [])).toSorted();
  await expect.poll(moving).toEqual(["kubernetes", "nomad", "supervisor", "systemd"]);
  await outputOf("what-if").toMatch(/outage +down: Deployment default\/pinned[^]*survives[^]*remove nodeName/);
  await outputOf("what-if", cordoned.name, "--zone", "zone-1").toContain("lost: 1 of 3 voters");
  expect((await run(heir, "what-if", "nobody")).err).toContain(`one of ${victim.name}`);

  await victim.cutPower();
  await expect.poll(() => readyNodes(heir)).toEqual(Array(4).fill(heir.name));
  await outputOf("what-if", cordoned.name).toContain(`${victim.name} is down`);
});

test("a periodic job and a timer that are tied to a machine are risks while they have no pod", async () => {
  const directory = workspace();
  const fleet = await formedFleet({
    directory,
    size: 3,
    extraArguments: ["--processes", "own-user", "--face", "systemd"],
  });
  const [tied, other] = fleet.daemons as [Daemon, Daemon];
  const periodic = (name: string, constraint = "") =>
    job(name).replace("{", `{\n type = "batch"\n periodic { crons = ["0 3 1 6 *"] }\n ${constraint}\n`);
  const service = "[Service]\nType=oneshot\nExecStart=/bin/true\n";
  const timer = "[Timer]\nOnCalendar=*-06-01 03:00\n";
  const files = {
    "dump.nomad.hcl": periodic(
      "dump",
      `constraint {\n attribute = "\${node.unique.name}"\n value = "${tied.name}"\n }`,
    ),
    "free.nomad.hcl": periodic("free"),
    "scrub.service": `${service}[X-Revoada]\nNodes=${tied.name}\n`,
    "scrub.timer": timer,
    "free.service": service,
    "free.timer": timer,
  };
  for (const [name, text] of Object.entries(files)) {
    writeFileSync(join(directory, name), text);
    await succeed(other, "apply", "-f", join(directory, name));
  }
  await succeed(other, "systemctl", "start", "scrub.timer", "free.timer");
  const risks = async () => JSON.parse((await run(other, "risk", "list", "-o", "json")).out).risks;
  await expect.poll(risks).toMatchObject([
    {
      id: "program/nomadjob/default/dump/main",
      nodes: [tied.name],
      affects: expect.arrayContaining(["nomad/default/dump"]),
    },
    {
      id: "program/unit/default/scrub.service",
      nodes: [tied.name],
      affects: expect.arrayContaining(["systemd/scrub.timer"]),
    },
  ]);
});
