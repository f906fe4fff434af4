import { spawn, spawnSync } from "node:child_process";
import { KeyObject } from "node:crypto";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import type { KeyReport } from "@revoada/access";
import { until } from "@revoada/harness";
import { expect, onTestFinished, test } from "vitest";
// oxlint-disable-next-line import/no-unassigned-import
import "reflect-metadata";
import { Pkcs10CertificateRequestGenerator } from "@peculiar/x509";
import { revoada } from "./cli.ts";
import { Daemon, workspace } from "./daemons.ts";
import { untilReady } from "./test-node.ts";

/** A process gets its token through a mount. */
const canRun = process.getuid?.() === 0 && spawnSync("kubectl", ["version", "--client"]).status === 0;

const cli = async (node: Daemon, line: string) => (await node.run(line)).out;

function startKubectl(folder: string, line: string) {
  const child = spawn("kubectl", line.split(" "), { cwd: folder, env: { ...process.env, HOME: folder } });
  onTestFinished(() => void child.kill());
  return child;
}

async function threeServers(folder: string) {
  const common = ["--listen", "127.0.0.1:0", "--face", "kubernetes?listen=127.0.0.1:0", "--processes", "own-user"];
  const founding = ["--bootstrap"];
  const founder = new Daemon(join(folder, "0"), ...founding, ...common, "--face", "nomad?listen=127.0.0.1:0&tls=on");
  await founder.until(({ consensus }) => consensus.quorum);
  const token = join(founder.directory, "join-token");
  const nodes = [founder, ...["1", "2"].map((name) => new Daemon(join(folder, name), "--join", token, ...common))];
  await untilReady(...nodes);
  const servers = await until("a kubeconfig with three servers", async () => {
    const kubeconfig = await cli(founder, "kubeconfig");
    writeFileSync(join(folder, "old"), kubeconfig);
    const urls = kubeconfig.match(/https:\/\/[\d.:]+/g) ?? [];
    return urls.length === 3 ? urls : undefined;
  });
  return { nodes: nodes as [Daemon, Daemon, Daemon], servers };
}

/** The objects of the controller, and the request for a client certificate whose key is written to `anna.key`. */
async function writeManifests(folder: string, servers: readonly string[]): Promise<void> {
  const signingAlgorithm = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" };
  const keys = await crypto.subtle.generateKey(signingAlgorithm, true, ["sign", "verify"]);
  const request = await Pkcs10CertificateRequestGenerator.create({ name: "CN=anna", keys, signingAlgorithm });
  writeFileSync(join(folder, "anna.key"), KeyObject.from(keys.privateKey).export({ type: "pkcs8", format: "pem" }));
  const command = [process.execPath, join(import.meta.dirname, "programs/api-client.ts"), ...servers];
  const object = (apiVersion: string, kind: string, name: string, fields = {}) => ({
    apiVersion,
    kind,
    metadata: { name },
    ...fields,
  });
  const items = [
    object("v1", "ConfigMap", "progress"),
    object("rbac.authorization.k8s.io/v1", "RoleBinding", "editors", {
      roleRef: { apiGroup: "rbac.authorization.k8s.io", kind: "ClusterRole", name: "edit" },
      subjects: [
        { kind: "ServiceAccount", name: "default", namespace: "default" },
        { kind: "User", name: "anna" },
      ],
    }),
    object("certificates.k8s.io/v1", "CertificateSigningRequest", "anna", {
      spec: {
        request: btoa(request.toString("pem")),
        signerName: "kubernetes.io/kube-apiserver-client",
        usages: ["client auth"],
      },
    }),
    object("v1", "Pod", "controller", {
      spec: { automountServiceAccountToken: true, containers: [{ name: "main", command }] },
    }),
  ];
  writeFileSync(join(folder, "list.json"), JSON.stringify({ apiVersion: "v1", kind: "List", items }));
}

interface Line {
  readonly status: number | string;
  readonly keyId: string;
  readonly authorities: number;
}

async function linesOfController(node: Daemon): Promise<readonly Line[]> {
  const { out } = await revoada("logs", "controller", "--data-dir", node.directory);
  return out
    .split("\n")
    .slice(0, -1)
    .map((line) => JSON.parse(line) as Line);
}

test.skipIf(!canRun)(
  "no request fails while three nodes rotate both keys, and old credentials are refused afterwards",
  async () => {
    const folder = workspace();
    const { nodes, servers } = await threeServers(folder);
    const kubectl = async (line: string): Promise<string> => {
      const child = startKubectl(folder, line);
      return (await Promise.all([text(child.stdout), text(child.stderr)])).join("").trim();
    };
    await writeManifests(folder, servers);
    expect(await kubectl("--kubeconfig old apply --validate=false -f list.json")).toContain("pod/controller created");
    await kubectl("--kubeconfig old certificate approve anna");
    const certificate = await until(
      "a certificate",
      async () => (await kubectl("--kubeconfig old get csr anna -o jsonpath={.status.certificate}")) || undefined,
    );
    writeFileSync(join(folder, "anna.crt"), atob(certificate));
    writeFileSync(join(folder, "old.crt"), await cli(nodes[0], "credential authority"));
    const anna =
      "--kubeconfig /dev/null --certificate-authority old.crt --client-certificate anna.crt --client-key anna.key";
    const oldClients = servers.flatMap((server) => ["--kubeconfig old", anna].map((who) => `${who} -s ${server}`));
    const read = (client: string) => kubectl(`${client} get --raw /api/v1/namespaces/default/configmaps/progress`);

    const lines = () => linesOfController(nodes[0]);
    const untilRounds = (fits: (line: Line) => boolean) =>
      until("requests of the controller", async () => (await lines()).slice(-9).filter(fits).length === 9);
    await untilRounds(() => true);
    const watch = startKubectl(folder, `--kubeconfig old -s ${servers[2]} get --raw /api/v1/configmaps?watch=true`);
    await once(watch.stdout, "data");
    const watchEnded = once(watch, "exit");
    const answers: string[] = [];
    const loop = { untilCount: Number.POSITIVE_INFINITY };
    const looping = (async () => {
      while (answers.length < loop.untilCount)
        answers.push(await read(oldClients[answers.length % oldClients.length]!));
    })();

    const { tokenKey } = JSON.parse(await cli(nodes[1], "credential rotate -o json")) as KeyReport;
    await untilRounds(({ keyId, authorities }) => keyId === tokenKey.id && authorities === 2);
    loop.untilCount = answers.length + oldClients.length + 1;
    await looping;
    expect(answers.filter((answer) => !answer.includes('"round"'))).toEqual([]);
    expect(watch.exitCode).toBeNull();
    expect(await cli(nodes[2], "credential list")).toMatch(/certificate +anna .* previous key/);
    writeFileSync(join(folder, "new"), await cli(nodes[2], "kubeconfig"));

    await cli(nodes[0], "credential retire");
    await watchEnded;
    await untilRounds(({ authorities }) => authorities === 1);
    for (const client of oldClients) expect(await read(client)).toContain("You must be logged in");
    for (const server of servers) expect(await read(`--kubeconfig new -s ${server}`)).toContain('"round"');
    expect((await lines()).filter(({ status }) => status !== 200)).toEqual([]);
    const authority = await cli(nodes[0], "credential authority");
    expect(authority).not.toBe(readFileSync(join(folder, "old.crt"), "utf8"));
    await expect
      .poll(() => readFileSync(join(nodes[0].directory, "faces/nomad/ca.pem"), "utf8"))
      .toBe(authority.trimEnd());

    expect(await cli(nodes[1], `credential revoke --file ${join(folder, "new")}`)).toMatch(
      /^revoked token \w+ of admin\n$/,
    );
    for (const server of servers)
      await until("the revocation", async () =>
        (await read(`--kubeconfig new -s ${server}`)).includes("You must be logged in"),
      );
  },
);
