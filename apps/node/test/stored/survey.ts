/** Reads back all that a node has stored. What moves with the clock or with a restart is left out. */
import { isAtLeast, type StoredNode } from "./stored-node.ts";

/** By subject. Lists are keyed, so that a later release may add entries and fields. */
export type Survey = Readonly<Record<string, unknown>>;

type Fields = Readonly<Record<string, any>>;

const pick = (fields: Fields, names: string): Fields =>
  Object.fromEntries(names.split(" ").map((name) => [name, fields[name]]));

const keyed = (items: readonly Fields[], key: string, names: string): Fields =>
  Object.fromEntries(items.map((item) => [item[key], pick(item, names)]));

/** These describe the present, and the daemon rewrites or deletes them. */
const transientKinds = ["Event", "Node", "Lease", "Endpoints", "EndpointSlice", "NomadNode", "NomadCommit"];
/** No controller writes to these, so they also keep their revision. */
const inertKinds = ["ConfigMap", "Secret", "Widget"];

async function resources({ client }: StoredNode): Promise<Fields> {
  const { items } = await client.face.list({}, { format: "json" });
  const lasting = items.filter(({ ref }) => !transientKinds.includes(ref.kind));
  return Object.fromEntries(
    lasting.map(({ ref, revision, lease, body }) => {
      const value = JSON.parse(Buffer.from(body).toString());
      const kept = inertKinds.includes(ref.kind) ? { revision, value } : { value: { ...value, status: undefined } };
      return [[ref.group, ref.kind, ref.namespace, ref.name].join("/"), { lease, ...kept }];
    }),
  );
}

const json = async (node: StoredNode, line: string): Promise<any> => JSON.parse(await node.revoada(`${line} -o json`));

async function leases(node: StoredNode): Promise<Fields> {
  const all: readonly Fields[] = (await json(node, "lease list")).leases;
  return keyed(
    all.filter(({ holder }) => holder === undefined),
    "id",
    "ttlMs keys token",
  );
}

async function backups(node: StoredNode): Promise<Fields> {
  const { settings, success } = await json(node, "backup status");
  const listed = keyed((await json(node, "backup list")).backups, "id", "cluster state bytes startedMs");
  return { settings: pick(settings, "location fingerprint schedule keep"), success, listed };
}

async function mutedApps(node: StoredNode): Promise<readonly string[]> {
  const apps: readonly Fields[] = (await json(node, "apps")).apps;
  return apps
    .filter(({ isMuted }) => isMuted)
    .map(({ id }) => id)
    .toSorted((one, other) => one.localeCompare(other));
}

/** Each subject, with the first release that has it. */
const subjects: readonly (readonly [string, string, (node: StoredNode) => Promise<unknown>])[] = [
  ["identity", "0.1.0", async ({ client }) => pick(await client.identity(), "node cluster declaration storeId")],
  ["formation", "0.1.0", async ({ client }) => keyed((await client.formation()).nodes, "id", "role replica zone")],
  ["chain", "0.1.0", async ({ client }) => keyed((await client.chainShow()).blocks, "height", "hash")],
  ["tokens", "0.1.0", async ({ client }) => keyed(await client.tokens(), "id", "label role usesLeft expiresMs")],
  ["resources", "0.1.0", resources],
  ["leases", "0.1.0", leases],
  [
    "content",
    "0.2.0",
    async ({ revoada }) => [await revoada("content get stored.txt"), await revoada("content get logged.txt")],
  ],
  ["encryption", "0.2.0", async (node) => pick(await json(node, "encryption status"), "keyIds unreadable")],
  ["etcd", "0.3.0", async ({ etcdctl }) => JSON.parse(await etcdctl("get --prefix /app -w json")).kvs],
  ["authority", "0.3.0", ({ revoada }) => revoada("credential authority")],
  [
    "credentials",
    "0.3.0",
    async (node) => keyed((await json(node, "credential list")).credentials, "id", "user keyId expiresMs"),
  ],
  [
    "audit",
    "0.3.0",
    async (node) => keyed((await json(node, "audit show --verb delete")).records, "seq", "time caller resource"),
  ],
  ["backups", "0.3.0", backups],
  [
    "notifications",
    "0.5.0",
    async (node) => keyed((await json(node, "notify list")).targets, "name", "kind destination"),
  ],
  ["risks", "0.5.0", async (node) => (await json(node, "risk list")).acceptedIds],
  ["apps", "0.6.0", mutedApps],
  ["reboots", "0.6.0", async (node) => (await json(node, "reboot status")).window],
];

export async function survey(node: StoredNode): Promise<Survey> {
  const found: Record<string, unknown> = {};
  for (const [name, first, read] of subjects) if (isAtLeast(node.release, first)) found[name] = await read(node);
  return JSON.parse(JSON.stringify(found, (_key, value) => (typeof value === "bigint" ? Number(value) : value)));
}
