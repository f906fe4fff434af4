/** What a release is made to store. A new kind of record gets a step here, and a subject in `survey.ts`. */
import { existsSync, writeFileSync } from "node:fs";
import { isAtLeast, type StoredNode } from "./stored-node.ts";

/** Writes a file into the working directory, and returns its name. */
function file(name: string, content: string | object): string {
  writeFileSync(name, typeof content === "string" ? content : JSON.stringify(content), { mode: 0o600 });
  return name;
}

function manifest(kind: string, name: string, fields: object, apiVersion = "v1"): string {
  return file("object.json", { apiVersion, kind, metadata: { name, namespace: "default" }, ...fields });
}

async function writeObjects({ revoada }: StoredNode, name: string): Promise<void> {
  const apply = (path: string) => revoada(`apply -f ${path}`);
  const labels = { app: name };
  const template = { metadata: { labels }, spec: { containers: [{ name: "main", image: "registry.invalid/web:1" }] } };
  await apply(manifest("ConfigMap", name, { data: { text: "overwritten" } }));
  await apply(manifest("ConfigMap", name, { data: { text: "São João 渡り鳥 🐦" } }));
  await apply(manifest("Secret", name, { data: { password: btoa(`password of ${name}`) } }));
  await apply(manifest("Widget", name, { spec: [1, -2.5, 2 ** 40, true, null, { nested: [] }] }, "example.org/v1"));
  await apply(manifest("Deployment", name, { spec: { selector: { matchLabels: labels }, template } }, "apps/v1"));
  await apply(manifest("Service", name, { spec: { selector: labels, ports: [{ port: 80 }] } }));
  const claim = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Mi" } } };
  await apply(manifest("PersistentVolumeClaim", name, { spec: claim }));
  const { id } = JSON.parse(await revoada("lease grant 24h -o json"));
  await apply(`${manifest("ConfigMap", `${name}-leased`, {})} --lease ${id}`);
  await apply(manifest("ConfigMap", "deleted", {}));
}

async function writeLargeValue({ revoada }: StoredNode, name: string): Promise<void> {
  await revoada(`apply -f ${manifest("ConfigMap", `${name}-large`, { data: { text: "0123456789".repeat(30_000) } })}`);
}

async function writeTokens({ client, revoada }: StoredNode, name: string): Promise<void> {
  file("token", await revoada(`token create --ttl 1s --uses 3 --label ${name}`));
  await revoada("token create --role worker --label revoked");
  await client.revokeToken((await client.tokens()).findLast(({ label }) => label === "revoked")?.id ?? "");
}

async function writeFilesOfFaces({ revoada }: StoredNode, name: string): Promise<void> {
  const task = `task "main" {\ndriver = "docker"\nconfig {\nimage = "registry.invalid/job:1"\n}\n}`;
  await revoada(`apply -f ${file("job.nomad", `job "${name}" {\ngroup "main" {\n${task}\n}\n}\n`)}`);
  await revoada(`apply -f ${file(`${name}.service`, "[Service]\nExecStart=/bin/sleep 1\n")}`);
  await revoada(`apply -f ${file("supervisord.conf", `[program:${name}]\ncommand=/bin/sleep 1\n`)}`);
}

async function writeEtcdKeys({ etcdctl }: StoredNode, name: string): Promise<void> {
  const lease = (await etcdctl("lease grant 86400")).split(" ")[1];
  for (const line of [`${name} first`, `${name} second`, `${name}-leased on --lease ${lease}`, "deleted soon"])
    await etcdctl(`put /app/${line}`);
  await etcdctl("del /app/deleted");
}

/** One backup is enough, as its files do not compress. */
async function writeBackup({ revoada }: StoredNode): Promise<void> {
  if (existsSync("backups")) return;
  const password = file("password", "a throw-away password\n");
  await revoada(
    `backup configure --repository ${process.cwd()}/backups --password-file ${password} --schedule @yearly --keep-last 7`,
  );
  await revoada("backup create");
}

/** Each step, with the first release that has it. */
const steps: readonly (readonly [string, (node: StoredNode, name: string) => Promise<unknown>])[] = [
  ["0.1.0", writeObjects],
  ["0.1.0", ({ client }) => client.face.delete({ kind: "ConfigMap", namespace: "default", name: "deleted" })],
  ["0.1.0", writeTokens],
  ["0.2.0", writeFilesOfFaces],
  ["0.2.0", ({ revoada }, name) => revoada(`content add ${file("blob", `${name}\n`.repeat(9))} --name ${name}.txt`)],
  ["0.2.0", ({ revoada }) => revoada("encryption rotate")],
  ["0.3.0", writeEtcdKeys],
  ["0.3.0", ({ revoada }, name) => revoada(`credential create --user ${name} --audience etcd --ttl 87600h`)],
  [
    "0.5.0",
    ({ revoada }, name) =>
      revoada(`notify add ntfy --name ${name} --url-file ${file("url", "http://127.0.0.1:7401/topic")}`),
  ],
  ["0.5.0", ({ revoada }) => revoada("risk accept quorum")],
  ["0.6.0", ({ revoada }, name) => revoada(`apps mute ${name}`)],
  ["0.6.0", ({ revoada }) => revoada("reboot window 03:00-05:00 --days sat --time-zone Europe/Lisbon")],
  ["0.3.0", writeBackup],
  ["0.1.0", writeLargeValue],
];

/** Stores one of everything, under `name`. */
export async function writeEverything(node: StoredNode, name: string): Promise<void> {
  for (const [first, step] of steps) if (isAtLeast(node.release, first)) await step(node, name);
}
