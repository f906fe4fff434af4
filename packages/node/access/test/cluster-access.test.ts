import { existsSync } from "node:fs";
import { join } from "node:path";
import { localCatalog } from "@revoada/catalog";
import { X509Certificate } from "node:crypto";
import { connect, createServer, type TLSSocket } from "node:tls";
import { once } from "node:events";
import { objectCatalog, privateKey, resourceKey } from "@revoada/fabric/objects";
import { storedObjectCodec } from "@revoada/format/internal";
import { expect, test } from "vitest";
import { createRequest } from "../src/request.ts";
import { defaultFormats } from "@revoada/format";
import { encryptedCatalog, encryptValues } from "../src/encrypted-catalog.ts";
import { compareAndPut } from "../src/json-entry.ts";
import { lacksKeys } from "../src/keyring.ts";
import { podTokenIssuer } from "../src/pod-tokens.ts";
import { cluster, settled } from "./cluster.ts";

test("a token that one master issues is verified by every node until it expires", async () => {
  const { access, clock } = await cluster(3, 2);
  const { token, expiresMs } = await access[0]!.issueToken({ sub: "anna", groups: ["ops"] }, { ttlMs: 60_000 });
  for (const node of access) expect(await node.verifyToken(token)).toMatchObject({ sub: "anna", groups: ["ops"] });
  expect(await access[1]!.verifyToken(`${token.slice(0, -4)}AAAA`)).toBeUndefined();
  clock.advance(expiresMs - clock.wallMs() + 1000);
  expect(await access[0]!.verifyToken(token)).toBeUndefined();
});

test("a worker gets a server certificate from a master", async () => {
  const { access, clock } = await cluster(2, 1);
  await access[0]!.certificateAuthority();
  const { certificate } = await settled(clock, access[1]!.serverCertificate(["localhost", "127.0.0.1"]));
  const leaf = new X509Certificate(certificate);
  const authority = new X509Certificate(await access[1]!.certificateAuthority());
  expect(leaf.checkIssued(authority) && leaf.verify(authority.publicKey)).toBe(true);
  expect(leaf.subjectAltName).toBe("DNS:localhost, IP Address:127.0.0.1");
});

test("a promoted worker receives the keys, and the demoted master deletes its copy", async () => {
  const { access, ids, nodes, record, folder } = await cluster(2, 1);
  const keys = await access[0]!.keyring.keys();
  await expect(access[1]!.keyring.keys()).rejects.toMatchObject({ code: "ACCESS_NOT_HELD" });
  nodes.set(ids[1]!, record(0)).set(ids[0]!, record(1));
  await access[0]!.keyring.reconcile();
  expect([...(await access[1]!.keyring.keys())[0]]).toEqual([...keys[0]]);
  expect(["0.key", "1.key"].map((file) => existsSync(join(folder, file)))).toEqual([false, true]);
  await expect(access[0]!.keyring.keys()).rejects.toMatchObject({ code: "ACCESS_NOT_HELD" });
});

test("a learner that may become a master has the keys, and one with a worker token has not", async () => {
  const { access, ids, nodes, record, folder, catalog } = await cluster(3, 1);
  nodes.set(ids[1]!, { ...record(1), replica: "learner" });
  nodes.set(ids[2]!, { ...record(2), replica: "learner", limitedTo: "worker" });
  const lacks = (index: number) => lacksKeys(catalog, ids[index]!, join(folder, `${index}.key`));
  expect(await lacks(2), "a cluster without keys").toBe(false);
  const key = resourceKey({ kind: "Secret", name: "a" });
  const encrypted = await access[0]!.encrypt(key, Uint8Array.of(7));
  expect([await lacks(1), await lacks(2)]).toEqual([false, true]);
  for (const { keyring } of access) await keyring.reconcile();
  expect(["1.key", "2.key"].map((file) => existsSync(join(folder, file)))).toEqual([true, false]);
  expect([await access[0]!.keyring.wasHeldBy(ids[1]!), await access[0]!.keyring.wasHeldBy(ids[2]!)]).toEqual([
    true,
    false,
  ]);
  nodes.delete(ids[0]!);
  nodes.set(ids[1]!, record(0));
  expect(await access[1]!.decrypt(key, encrypted)).toEqual(Uint8Array.of(7));
  expect(access[1]!.keyring.isLost).toBe(false);
});

test("a learner that loses its replica deletes its keys, and does not get those of a rotation", async () => {
  const { access, ids, nodes, record, folder, catalog } = await cluster(2, 1);
  const file = join(folder, "1.key");
  nodes.set(ids[1]!, { ...record(1), replica: "learner" });
  await access[0]!.keyring.keys();
  await access[1]!.keyring.reconcile();
  nodes.set(ids[1]!, { ...record(1), replica: "none" });
  await access[0]!.keyring.rotate();
  expect(await lacksKeys(catalog, ids[1]!, file), "the file is outdated").toBe(true);
  await access[1]!.keyring.reconcile();
  expect(existsSync(file)).toBe(false);
  expect(await access[0]!.keyring.wasHeldBy(ids[1]!)).toBe(true);
});

test("learners are not among the holders that a master of an earlier release compares with the voters", async () => {
  const { access, ids, nodes, record, catalog } = await cluster(2, 1);
  nodes.set(ids[1]!, { ...record(1), replica: "learner" });
  await access[0]!.keyring.keys();
  const stored = await catalog.get(privateKey("access", Buffer.from("keyring")));
  expect(Object.keys(JSON.parse(Buffer.from(stored!.value).toString()).holders)).toEqual([ids[0]]);
});

test("the keys count as lost once no member has them, until they are imported", async () => {
  const { access, ids, nodes, record } = await cluster(2, 1);
  const backup = await access[0]!.keyring.keys();
  const { keyring } = access[1]!;
  nodes.set(ids[1]!, record(0));
  await keyring.reconcile();
  expect(keyring.isLost, "the other master can still seal them").toBe(false);
  nodes.delete(ids[0]!);
  expect(keyring.isLost).toBe(true);
  await keyring.import(backup);
  expect(keyring.isLost).toBe(false);
});

test("a keyring is replaced only after all its holders are lost, and an imported backup decrypts again", async () => {
  const { access, ids, nodes, record } = await cluster(2, 1);
  const key = resourceKey({ kind: "Secret", name: "a" });
  const encrypted = await access[0]!.encrypt(key, Uint8Array.of(7));
  const backup = await access[0]!.keyring.keys();
  nodes.set(ids[1]!, record(0));
  await expect(access[1]!.keyring.rotate()).rejects.toMatchObject({ code: "ACCESS_NOT_HELD" });
  nodes.delete(ids[0]!);
  await access[1]!.keyring.import(backup);
  expect(await access[1]!.decrypt(key, encrypted)).toEqual(Uint8Array.of(7));
});

test("a secret private key is stored encrypted and cannot be read under another key", async () => {
  const { access, catalog } = await cluster(1, 1);
  const encrypting = encryptValues(catalog, access[0]!);
  const [key, other] = ["secret/a", "secret/b"].map((name) => privateKey("face.test", Buffer.from(name)));
  await compareAndPut(encrypting, key!, 0, Buffer.from("swordfish"));
  const stored = (await catalog.get(key!))!.value;
  expect(Buffer.from(stored).includes("swordfish")).toBe(false);
  expect(Buffer.from((await encrypting.get(key!))!.value).toString()).toBe("swordfish");
  await compareAndPut(catalog, other!, 0, stored);
  await expect(encrypting.get(other!)).rejects.toMatchObject({ code: "ACCESS_SECRET_UNREADABLE" });
});

test("a Secret is not compared with its ciphertext", async () => {
  const { access } = await cluster(1, 1);
  using catalog = localCatalog();
  const encrypting = encryptedCatalog(catalog, access[0]!);
  const differing = async (kind: string) => {
    const key = resourceKey({ kind, name: "a" });
    await compareAndPut(encrypting, key, 0, Buffer.from("one"));
    return ["one", "two"].map((value) => encrypting.revisionIfDifferent?.(key, Buffer.from(value)));
  };
  expect(await differing("Secret")).toEqual([undefined, undefined]);
  expect(await differing("ConfigMap")).toEqual([undefined, catalog.revision()]);
});

test("a worker-only node gets the Secrets and tokens of its own pods and nothing else", async () => {
  const { access, catalog, nodes, ids, record, clock } = await cluster(2, 1);
  nodes.set(ids[1]!, { ...record(1), limitedTo: "worker" });
  const [master, worker] = access.map((keys) =>
    objectCatalog(encryptValues(catalog, keys), storedObjectCodec(defaultFormats())),
  );
  const ref = (kind: string, name: string) => ({ kind, namespace: "default", name });
  const pod = (name: string) => ({
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name, uid: name },
    spec: { nodeName: name, containers: [{ name, envFrom: [{ secretRef: { name } }] }] },
  });
  await master!.write({
    writes: [
      { type: "put", ref: ref("ServiceAccount", "default"), value: { metadata: { uid: "account" } } },
      ...["n0", "n1"].map((name) => ({ type: "put", ref: ref("Pod", name), value: pod(name) }) as const),
      ...["n0", "n1"].map((name) => ({ type: "put", ref: ref("Secret", name), value: { data: { a: name } } }) as const),
    ],
  });
  await access[0]!.issueToken({}, { ttlMs: 1000 });
  expect((await settled(clock, worker!.get(ref("Secret", "n1"))))?.value).toEqual({ data: { a: "n1" } });
  await expect(settled(clock, worker!.get(ref("Secret", "n0")))).rejects.toThrow("only the Secrets of its own pods");
  const issue = podTokenIssuer(access[1]!, clock);
  const token = await settled(clock, issue(pod("n1"), {}));
  expect(await access[0]!.verifyToken(token)).toMatchObject({ sub: "system:serviceaccount:default:default" });
  expect(await issue(pod("n1"), {})).toBe(token);
  await expect(settled(clock, issue(pod("n0"), {}))).rejects.toMatchObject({ code: "ACCESS_DENIED" });
  await expect(settled(clock, access[1]!.issueToken({}, { ttlMs: 1 }))).rejects.toMatchObject({
    code: "ACCESS_DENIED",
  });
});

test("a restricted node gets neither a Secret nor a token through a mirror pod", async () => {
  const { access, catalog, nodes, ids, record, clock } = await cluster(2, 1);
  nodes.set(ids[1]!, { ...record(1), limitedTo: "worker" });
  const [master, worker] = access.map((keys) =>
    objectCatalog(encryptValues(catalog, keys), storedObjectCodec(defaultFormats())),
  );
  const ref = (kind: string) => ({ kind, namespace: "default", name: "default" });
  const pod = {
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name: "default", uid: "static-1" },
    spec: { nodeName: "n1", containers: [{ name: "main", envFrom: [{ secretRef: { name: "default" } }] }] },
  };
  const others = ["ServiceAccount", "Secret"].map((kind) => ({ type: "put", ref: ref(kind), value: {} }) as const);
  await master!.write({ writes: [{ type: "put", ref: ref("Pod"), value: pod }, ...others] });
  await expect(settled(clock, worker!.get(ref("Secret")))).rejects.toThrow("only the Secrets of its own pods");
  await expect(settled(clock, podTokenIssuer(access[1]!, clock)(pod, {}))).rejects.toThrow("token for a static pod");
});

test("the catalog holds no private key in the clear", async () => {
  const { access, catalog } = await cluster(1, 1);
  await access[0]!.certificateAuthority();
  const { entries } = await catalog.range({ start: Uint8Array.of(255), end: Uint8Array.of(255, 255) });
  const texts = entries.map(({ value }) => Buffer.from(value).toString("latin1")).join("\n");
  expect(texts).toContain("BEGIN CERTIFICATE");
  expect(texts).not.toMatch(/PRIVATE KEY|"d":/);
});

test("a TLS server takes the client certificate of a user that the cluster signed", async () => {
  // TLS judges certificates by the machine's clock.
  const { access } = await cluster(1, 1, Date.now());
  const ca = await access[0]!.certificateAuthority();
  const server = await access[0]!.serverCertificate(["localhost"]);
  const { privateKey: key, request } = await createRequest();
  const user = { name: "anna", groups: ["ops", "dev"] };
  const certificate = await access[0]!.signClient(request, user, { ttlMs: 365 * 86_400_000 });
  const listener = createServer({ cert: server.certificate, key: server.privateKey, ca, requestCert: true });
  await once(listener.listen(0, "127.0.0.1"), "listening");
  const { port } = listener.address() as { port: number };
  const client = connect({ port, host: "127.0.0.1", servername: "localhost", ca, cert: certificate, key });
  const [socket] = (await once(listener, "secureConnection")) as [TLSSocket];
  expect(socket.authorized).toBe(true);
  expect(socket.getPeerCertificate().subject).toMatchObject({ CN: "anna", O: ["ops", "dev"] });
  client.destroy();
  socket.destroy();
  listener.close();
});

test.each(["CORP\\alice", "CORP\\dave", "#ops", "#0c0561646d696e", '"admin"', 'Ana "Nina" Lima', "joão", "a, O=b"])(
  "a client's certificate has %s as its name and group, character for character",
  async (name) => {
    const { access } = await cluster(1, 1);
    const { request } = await createRequest();
    const certificate = await access[0]!.signClient(request, { name, groups: [name] }, { ttlMs: 60_000 });
    expect(new X509Certificate(certificate).toLegacyObject().subject).toEqual({ CN: name, O: name });
  },
);

test("a server's certificate has an internationalized name as clients send it", async () => {
  const { access } = await cluster(1, 1);
  const { certificate } = await access[0]!.serverCertificate(["são-paulo.example.org", "não é", "my_host", "::1"]);
  expect(new X509Certificate(certificate).subjectAltName).toBe(
    "DNS:xn--so-paulo-rza.example.org, DNS:my_host, IP Address:0:0:0:0:0:0:0:1",
  );
  const nameless = await access[0]!.serverCertificate(["não é"]);
  expect(new X509Certificate(nameless.certificate).subjectAltName).toBeUndefined();
});
