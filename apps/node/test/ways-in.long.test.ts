import { execFile, spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { Cluster, prescribedSolo, processes, solo, workloads } from "@revoada/cluster";
import { builtinKinds } from "@revoada/face-k8s/internal";
import { defaultFormats } from "@revoada/format";
import { afterAll, beforeAll, describe, expect, test, vi } from "vitest";
import { applyManifests } from "../src/apply-manifests.ts";
import { connectNode } from "../src/client.ts";
import { revoada } from "./processes/cli.ts";

interface Kube {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: { readonly name: string; readonly uid?: string; readonly labels?: Record<string, string> };
  readonly spec?: Record<string, unknown>;
  readonly data?: Record<string, string>;
  readonly stringData?: Record<string, string>;
}

/** Each is also the namespace and the name of its objects. */
const ways = ["by-kubectl", "by-command", "by-library"] as const;
type Way = (typeof ways)[number];

const template = readFileSync(join(import.meta.dirname, "testdata/every-kind.yaml"), "utf8");
const oneNode = () => Cluster.builder().strategy(prescribedSolo()).topology(solo());
const folder = mkdtempSync(join(tmpdir(), "revoada-ways-"));
afterAll(() => rmSync(folder, { recursive: true }));

function samplesOf(way: Way): readonly Kube[] {
  const text = template.replaceAll("WAY", way).replaceAll("OCTET", String(ways.indexOf(way)));
  const documents = defaultFormats().get("yaml").decode(Buffer.from(text), "every-kind.yaml");
  return documents.map(({ value }) => value as unknown as Kube);
}

let files = 0;
function fileOf(items: readonly object[]): string {
  const path = join(folder, `${++files}.json`);
  writeFileSync(path, JSON.stringify({ apiVersion: "v1", kind: "List", items }));
  return path;
}

/** Runs `revoada`, and throws if it fails. */
async function command(dataDir: string, ...words: readonly string[]): Promise<string> {
  const { code, out, err } = await revoada(...words, "--data-dir", dataDir);
  if (code !== 0) throw new Error(err);
  return out;
}

/** Replaces what differs between any two objects. A uid has to be random, and a time has to be there. */
function comparable(objects: readonly Kube[], way: Way): unknown {
  const text = JSON.stringify(objects)
    .replaceAll(way, "WAY")
    .replaceAll(/[\da-f]{8}-[\da-f]{4}-4[\da-f-]{21}/g, "UID")
    .replaceAll(/\d{4}-\d\d-\d\dT[\d:]{8}Z/g, "TIME")
    .replaceAll(/(10\.96|203\.0)\.\d+\.\d+/g, "ADDRESS")
    .replaceAll(/kube-api-access-\w+|(?<="token":")[^"]+|(?<=(scaled|idle)-)\w+/g, "RANDOM")
    .replaceAll(btoa(way), "WAY")
    .replaceAll(/"nodePort":\d+/g, '"nodePort":0');
  return (JSON.parse(text) as readonly Kube[]).map((object) => {
    const metadata = { ...object.metadata, resourceVersion: undefined };
    // Nobody logs in for `revoada apply`.
    if (object.kind === "CertificateSigningRequest")
      return { ...object, metadata, spec: { ...object.spec, username: "", groups: [] } };
    return { ...object, metadata, ...(object.kind === "Pod" && { status: undefined }) };
  });
}

test("there is a sample of each kind that the API stores", () => {
  const stored = builtinKinds
    .filter(({ verbs }) => verbs.includes("update"))
    .map(({ group, version, kind }) => `${group === "" ? "" : `${group}/`}${version} ${kind}`);
  expect(new Set(samplesOf("by-kubectl").map(({ apiVersion, kind }) => `${apiVersion} ${kind}`))).toEqual(
    new Set(stored),
  );
});

test("revoada apply completes objects on a node that does not serve Kubernetes, and delete finds them", async () => {
  await using cluster = await oneNode().facePureRaft("raw").start();
  const { dataDir } = cluster.nodes[0]!.status();
  const file = fileOf(samplesOf("by-command").filter(({ kind }) => ["Secret", "ClusterRole", "Event"].includes(kind)));
  await command(dataDir, "apply", "-f", file);
  const secret: unknown = JSON.parse(
    await command(dataDir, "get", "secret", "password", "-n", "by-command", "-o", "json"),
  );
  expect(secret).toMatchObject({
    type: "Opaque",
    data: { word: btoa("sesame") },
    metadata: { uid: expect.any(String) },
  });
  expect(await command(dataDir, "apply", "-f", file)).not.toMatch(/created|updated/);
  expect((await command(dataDir, "delete", "-f", file)).match(/deleted/g)).toHaveLength(6);
});

describe("on a node that does not serve Kubernetes", () => {
  let dataDir: string;
  let node: Awaited<ReturnType<typeof connectNode>>;
  const bodyOf = (...items: readonly object[]) => ({ format: "json", body: readFileSync(fileOf(items)) }) as const;
  const secret = (name: string, text: string): object => ({
    ...{ apiVersion: "v1", kind: "Secret" },
    ...{ metadata: { name }, stringData: { text } },
  });
  const stored = async (kind: string, name: string): Promise<Kube> =>
    JSON.parse(await command(dataDir, "get", kind, name, "-o", "json")) as Kube;

  beforeAll(async () => {
    const cluster = await oneNode().facePureRaft("raw").start();
    ({ dataDir } = cluster.nodes[0]!.status());
    node = await connectNode(dataDir);
    return async () => {
      await node[Symbol.asyncDispose]();
      await cluster[Symbol.asyncDispose]();
    };
  }, 60_000);

  test("no copy of a binding that release 0.5 has stored in a namespace survives an edit or a deletion", async () => {
    const group = "rbac.authorization.k8s.io";
    const binding = (...users: readonly string[]): object => ({
      ...{ apiVersion: `${group}/v1`, kind: "ClusterRoleBinding", metadata: { name: "admins", namespace: "shop" } },
      roleRef: { apiGroup: group, kind: "ClusterRole", name: "cluster-admin" },
      subjects: users.map((name) => ({ apiGroup: group, kind: "User", name })),
    });
    const copies = async (): Promise<readonly string[]> =>
      (await node.face.list({ group, kind: "ClusterRoleBinding" })).items.map(({ body }) =>
        Buffer.from(body).toString(),
      );
    await node.face.apply(bodyOf(binding("anna", "bruno")));
    const file = fileOf([binding("anna")]);
    expect(await command(dataDir, "apply", "-f", file)).toContain("updated");
    expect(await copies()).toEqual([expect.not.stringContaining("bruno")]);
    await node.face.apply(bodyOf(binding("anna", "bruno")));
    expect((await command(dataDir, "delete", "-f", file)).match(/deleted/g)).toHaveLength(2);
    expect(await copies()).toEqual([]);
    await expect(command(dataDir, "delete", "-f", file)).rejects.toThrow("admins");
  });

  test("Secrets that fit only as text are stored as text, and the rest of their transaction is completed", async () => {
    // Large values are compressed, so the text has to be noise.
    const noise = createHash("shake256", { outputLength: 1_048_000 }).digest();
    const text = Buffer.from(noise.map((byte) => byte % 128)).toString();
    const file = fileOf([secret("large", text), secret("small", "sesame")]);
    await command(dataDir, "apply", "-f", file);
    expect((await stored("secret", "large")).stringData?.["text"]?.length).toBe(text.length);
    expect((await stored("secret", "small")).data).toEqual({ text: btoa("sesame") });
    expect(await command(dataDir, "apply", "-f", file)).not.toMatch(/created|updated/);
    const many = Array.from({ length: 12 }, (_, index) => secret(`part-${index}`, text.slice(0, 300_000)));
    expect((await command(dataDir, "apply", "-f", fileOf(many))).match(/created/g)).toHaveLength(12);
  });

  test("a client applies as the command does", async () => {
    await command(dataDir, "apply", "-f", fileOf([secret("word", "one")]));
    const { uid } = (await stored("secret", "word")).metadata;
    await expect(applyManifests(node, bodyOf({ ...secret("word", "two"), colour: "red" }))).rejects.toThrow("colour");
    await applyManifests(node, bodyOf(secret("word", "two")));
    expect(await stored("secret", "word")).toMatchObject({ metadata: { uid }, data: { text: btoa("two") } });
    await expect(applyManifests(node, bodyOf({ ...secret("word", "two"), type: 7 }))).rejects.toMatchObject({
      code: "FORMAT_INVALID",
    });
  });

  test("the manifests of the demonstration pass, and a second apply changes nothing", async () => {
    const directory = join(import.meta.dirname, "../../demo/src/manifests");
    for (const outcome of ["created", "unchanged"])
      for (const file of readdirSync(directory).toSorted()) {
        const applied = await applyManifests(node, { format: "yaml", body: readFileSync(join(directory, file)) });
        expect(new Set(applied.map((one) => one.outcome))).toEqual(new Set([outcome]));
      }
  });
});

const hasKubectl = spawnSync("kubectl", ["version", "--client"]).status === 0;
const canMount = spawnSync("unshare", ["--mount", "true"]).status === 0;

describe.skipIf(!hasKubectl || !canMount)("each kind, by kubectl, revoada apply and the library", () => {
  let cluster: Awaited<ReturnType<ReturnType<typeof oneNode>["start"]>>;
  const env = { ...process.env, KUBECONFIG: join(folder, "kubeconfig"), HOME: folder };
  const kubectl = async (...words: readonly string[]): Promise<string> =>
    (await promisify(execFile)("kubectl", words, { env, timeout: 60_000 })).stdout.trim();

  /** Resolves with the lines of the objects that have changed. */
  async function apply(way: Way, objects: readonly object[]): Promise<readonly string[]> {
    const file = fileOf(objects);
    const library = async (): Promise<string> =>
      (await cluster.apply({ format: "json", body: readFileSync(file) }))
        .map(({ ref, outcome }) => `${ref.kind}/${ref.name} ${outcome}`)
        .join("\n");
    const output = await {
      "by-kubectl": () => kubectl("apply", "--validate=false", "-f", file),
      "by-command": () => command(cluster.nodes[0]!.status().dataDir, "apply", "-f", file),
      "by-library": library,
    }[way]();
    return output.split("\n").filter((line) => /created|configured|updated/.test(line));
  }

  async function read(objects: readonly object[]): Promise<readonly Kube[]> {
    const found = JSON.parse(await kubectl("get", "-f", fileOf(objects), "-o", "json")) as Kube & { items?: Kube[] };
    return found.items ?? [found];
  }

  /** Waits until the objects of all ways are like those of kubectl, and resolves with all of them. */
  const expectSame = (): Promise<readonly Kube[]> =>
    vi.waitFor(
      async () => {
        const objects = await Promise.all(ways.map((way) => read(samplesOf(way))));
        const [wanted, ...others] = ways.map((way, index) => comparable(objects[index]!, way));
        for (const other of others) expect(other).toEqual(wanted);
        return objects.flat();
      },
      { timeout: 30_000 },
    );
  const identity = ({ metadata, spec, data }: Kube): unknown => [
    metadata.uid,
    spec?.["clusterIP"],
    spec?.["ports"],
    data,
  ];
  const ofKind = (wanted: string): readonly Kube[] => ways.flatMap(samplesOf).filter(({ kind }) => kind === wanted);
  const labelled = (way: Way, labels: Record<string, string>): readonly Kube[] =>
    samplesOf(way).map((one) => ({
      ...one,
      metadata: { ...one.metadata, labels: { ...one.metadata.labels, ...labels } },
    }));

  beforeAll(async () => {
    const services = [workloads({ runtimes: [processes({ ownUser: true })] })];
    cluster = await oneNode().faceKubernetesPrescribed().nodeOptions({ services }).start();
    writeFileSync(env.KUBECONFIG, await cluster.kubeconfig());
    const metadata = { name: "proxy", annotations: { "ingressclass.kubernetes.io/is-default-class": "true" } };
    const spec = { controller: "example.com/proxy" };
    await apply("by-command", [{ apiVersion: "networking.k8s.io/v1", kind: "IngressClass", metadata, spec }]);
    await Promise.all(ways.map((way) => apply(way, samplesOf(way))));
    return () => cluster[Symbol.asyncDispose]();
  }, 90_000);

  test("is read back the same", async () => {
    await expectSame();
  });

  test.concurrent.for(ways)("can be used: %s", async (way) => {
    const inPod = (script: string): Promise<string> => kubectl("exec", "-n", way, "reader", "--", "sh", "-c", script);
    await kubectl("wait", "-n", way, "--for=condition=Ready", "pod/reader");
    expect(await inPod('cat /password/word; echo " $rule"')).toBe("sesame a < b && c");
    const tokens = await Promise.all([
      inPod("cat /var/run/secrets/kubernetes.io/serviceaccount/token"),
      kubectl("create", "token", "-n", way, "robot"),
      kubectl("get", "secret", "-n", way, "token", "-o", "jsonpath={.data.token}").then(atob),
    ]);
    for (const token of tokens)
      expect(await kubectl("--token", token, "get", "-n", way, "configmaps,nodes")).toContain("settings");
    await expect(kubectl("--token", tokens[0], "get", "-n", way, "secrets")).rejects.toThrow("Forbidden");
    expect(await kubectl("auth", "can-i", "--as", "anna", "-n", way, "list", "configmaps")).toBe("yes");
    const fields = "jsonpath={.items[*].spec['clusterIP','volumeName','ingressClassName']}";
    expect(await kubectl("get", "-n", way, "service/web", "pvc/bound", "ingress/web", "-o", fields)).toMatch(
      new RegExp(`^10\\.96\\.\\S+ ${way} proxy$`),
    );
    await expect(kubectl("create", "-n", way, "service", "clusterip", "fourth", "--tcp=80")).rejects.toThrow(
      "exceeded quota",
    );
    const lamp = (name: string): object => ({
      ...{ apiVersion: `${way}.example.com/v1`, kind: "Lamp" },
      ...{ metadata: { name, namespace: way }, spec: {} },
    });
    await apply("by-kubectl", [lamp("mutated")]);
    await apply(way, [lamp("plain")]);
    expect(await read([lamp("mutated"), lamp("plain")])).toMatchObject([
      { spec: { watts: 40, room: "hall" } },
      { spec: { watts: 40 }, metadata: { generation: 1 } },
    ]);
    await expect(apply("by-kubectl", [lamp("forbidden")])).rejects.toThrow("denied");
  });

  test("is not written again by a second apply, whichever way the first has come", async () => {
    expect(await apply("by-command", [...samplesOf("by-command"), ...samplesOf("by-kubectl")])).toEqual([]);
    expect(await apply("by-library", samplesOf("by-library"))).toEqual([]);
    const byKubectl = async (way: Way): Promise<string> =>
      (await apply("by-kubectl", samplesOf(way))).join().replaceAll(way, "WAY");
    const [own, foreign] = await Promise.all([byKubectl("by-kubectl"), byKubectl("by-command")]);
    expect(foreign).toBe(own);
  });

  test("keeps its identity and what others have set through an edit, which any way can undo", async () => {
    const before = await expectSame();
    await kubectl("scale", "-f", fileOf(ofKind("Deployment")), "--replicas=0");
    await kubectl("label", "-f", fileOf(ofKind("ConfigMap")), "by=hand");
    await Promise.all(ways.map((way) => apply(way, labelled(way, { edited: "yes" }))));
    await expectSame();
    await Promise.all(ways.map((way, index) => apply(ways.at(index - 1)!, samplesOf(way))));
    const objects = await expectSame();
    expect(objects.map(identity)).toEqual(before.map(identity));
    expect(objects.filter(({ metadata }) => metadata.labels?.["edited"] !== undefined)).toEqual([]);
    expect(objects.find(({ kind }) => kind === "Deployment")?.spec?.["replicas"]).toBe(0);
    expect(objects.find(({ kind }) => kind === "ConfigMap")?.metadata.labels).toEqual({ a: "b", by: "hand" });
  });
});
