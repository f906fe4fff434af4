import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import type { AddressInfo } from "node:net";
import { buffer } from "node:stream/consumers";
import { connect, createServer } from "node:tls";
import { localCatalog } from "@revoada/catalog";
import { FabricError, silentLogger } from "@revoada/fabric";
import { virtualClock } from "@revoada/fabric/memory";
import { keepCertificate, type ServerCredentials } from "@revoada/fabric/node";
import { objectCatalog, privateCatalog } from "@revoada/fabric/objects";
import { defaultFormats } from "@revoada/format";
import { storedObjectCodec } from "@revoada/format/internal";
import { FailureMonitor } from "@revoada/utils";
import { expect, onTestFinished, test } from "vitest";
import { decryptValue } from "../src/cipher.ts";
import type { ClusterKeys } from "../src/cluster-access.ts";
import { accessOwner, encryptedCatalog } from "../src/encrypted-catalog.ts";
import { decodeJson } from "../src/json-entry.ts";
import { createKubeconfig } from "../src/kubeconfig.ts";
import { podTokenIssuer } from "../src/pod-tokens.ts";
import { createRequest } from "../src/request.ts";
import { dayMs, type KeyKind, keyKinds, type SigningRecord, validityOf } from "../src/signing-record.ts";
import { cluster, settled } from "./cluster.ts";

type TestCluster = Awaited<ReturnType<typeof cluster>>;
const yearMs = 365 * dayMs;
const recordKey = Buffer.from("signing-keys");

const tokenOf = async (keys: ClusterKeys, sub: string) => (await keys.issueToken({ sub }, { ttlMs: yearMs })).token;
const accepts = async (keys: ClusterKeys, token: string) => (await keys.verifyToken(token)) !== undefined;
const rotate = (keys: ClusterKeys, overlapMs: number, kinds: readonly KeyKind[] = keyKinds) =>
  keys.credentials.rotate({ kinds, overlapMs }, () => keys.keyring.rotate());
const nextChange = (keys: ClusterKeys) => new Promise<void>((resolve) => void keys.onChange(resolve));
const claimsOf = (token: string) => JSON.parse(Buffer.from(token.split(".")[1]!, "base64url").toString());

async function certificateOf(keys: ClusterKeys, name: string) {
  const pem = await keys.signClient((await createRequest()).request, { name, groups: ["ops"] }, { ttlMs: yearMs });
  return { pem, der: new X509Certificate(pem).raw };
}

/** Leaves credentials as an earlier release issued them: valid, but not recorded. */
async function forgetIssued({ catalog }: TestCluster) {
  const remove = { type: "delete", key: Buffer.from("issued/"), end: Buffer.from("issued0") } as const;
  await privateCatalog(catalog, accessOwner).txn({ compare: [], then: [remove], else: [] });
}

async function recordOf({ catalog }: TestCluster) {
  const entry = (await privateCatalog(catalog, accessOwner).get(recordKey))!;
  return decodeJson(entry.value) as SigningRecord;
}

test("a listed token that is revoked by its id is refused on every node, and the user's other token is not", async () => {
  const { access } = await cluster(3, 2);
  const [master, , worker] = access as [ClusterKeys, ClusterKeys, ClusterKeys];
  const first = await tokenOf(master, "admin");
  const second = await tokenOf(master, "admin");
  await master.issueToken({ sub: "robot", "kubernetes.io": {} }, { ttlMs: dayMs });
  expect((await master.credentials.list()).map(({ user }) => user)).toEqual(["admin", "admin"]);
  expect(await accepts(worker, first)).toBe(true);
  const changed = nextChange(worker);
  await master.credentials.revoke({ ids: [claimsOf(first).jti.slice(0, 8)] });
  await changed;
  for (const node of access) expect([await accepts(node, first), await accepts(node, second)]).toEqual([false, true]);
  expect((await worker.credentials.list()).map(({ state }) => state).toSorted()).toEqual(["revoked", "valid"]);
});

test("revoking a user ends their listed and unlisted credentials, but not one that is issued in the same second", async () => {
  const nodes = await cluster(1, 1);
  const keys = nodes.access[0]!;
  const unlisted = await tokenOf(keys, "anna");
  const certificate = await certificateOf(keys, "anna");
  const other = await tokenOf(keys, "ben");
  await forgetIssued(nodes);
  const listed = await tokenOf(keys, "anna");
  expect([await accepts(keys, unlisted), await keys.verifyClient(certificate.der)]).toEqual([true, true]);
  await keys.credentials.revoke({ user: "anna" });
  const tokens = [unlisted, listed, other, await tokenOf(keys, "anna")];
  expect(await Promise.all(tokens.map((token) => accepts(keys, token)))).toEqual([false, false, true, true]);
  expect(await keys.verifyClient(certificate.der)).toBe(false);
  expect(await keys.verifyClient((await certificateOf(keys, "anna")).der)).toBe(true);
});

test("an unlisted credential is revoked by a file that holds it", async () => {
  const nodes = await cluster(1, 1);
  const keys = nodes.access[0]!;
  const servers = [{ node: "one", url: "https://127.0.0.1:1" }];
  const kubeconfig = await createKubeconfig(keys, {
    servers,
    clusterName: "c",
    user: "anna",
    groups: [],
    ttlMs: dayMs,
  });
  const token = await tokenOf(keys, "ben");
  const plain = await certificateOf(keys, "carl");
  const embedded = await certificateOf(keys, "dora");
  await forgetIssued(nodes);
  await expect(keys.credentials.revoke({ text: `${kubeconfig}\n${token}` })).rejects.toThrow("one credential");
  for (const text of [kubeconfig, `TOKEN=${token}\n`, plain.pem, `client-certificate-data: ${btoa(embedded.pem)}`])
    await keys.credentials.revoke({ text });
  const lines = (await keys.credentials.list()).map(({ user, state }) => `${user} ${state}`);
  expect(lines.toSorted()).toEqual(["anna revoked", "ben revoked", "carl revoked", "dora revoked"]);
  expect([await accepts(keys, token), await keys.verifyClient(embedded.der)]).toEqual([false, false]);
});

test("an unknown id, a forged token or a service account revokes nothing", async () => {
  const keys = (await cluster(1, 1)).access[0]!;
  const token = await tokenOf(keys, "anna");
  const orders = [{ ids: [claimsOf(token).jti, "00000000"] }, { ids: [""] }, { ids: [token] }, { text: `${token}A` }];
  for (const order of orders) {
    const error = await keys.credentials.revoke(order).catch((thrown: unknown) => thrown);
    expect(error).toMatchObject({ code: "ACCESS_UNKNOWN_CREDENTIAL", message: expect.not.stringContaining("eyJ") });
  }
  await expect(keys.credentials.revoke({ user: "system:serviceaccount:a:b" })).rejects.toThrow("delete the account");
  expect(await accepts(keys, token)).toBe(true);
});

test("restoring an older snapshot undoes neither a revocation nor a rotation", async () => {
  using catalog = localCatalog();
  const keys = (await cluster(1, 1, undefined, catalog)).access[0]!;
  const token = await tokenOf(keys, "anna");
  const certificate = await certificateOf(keys, "ben");
  const snapshot = [await buffer(catalog.snapshot())];
  await keys.credentials.revoke({ user: "anna" });
  const rotated = await rotate(keys, 0, ["authority"]);
  await encryptedCatalog(catalog, keys).restore(ReadableStream.from(snapshot));
  expect(await keys.credentials.status()).toEqual(rotated);
  expect([await accepts(keys, token), await keys.verifyClient(certificate.der)]).toEqual([false, false]);
});

test("pruning under a clock in the future drops expired entries, but undoes no revocation", async () => {
  const { access, clock, setTime } = await cluster(1, 1);
  const keys = access[0]!;
  const token = await tokenOf(keys, "anna");
  await tokenOf(keys, "ben");
  await keys.credentials.revoke({ text: token });
  setTime(clock.wallMs() + 2 * yearMs);
  await keys.credentials.prune();
  setTime(clock.wallMs());
  expect(await keys.credentials.list()).toMatchObject([{ user: "anna", state: "revoked" }]);
  expect(await accepts(keys, token)).toBe(false);
});

test("old and new credentials work during the overlap, and only new ones after it", async () => {
  const { access, clock, setTime } = await cluster(2, 2);
  const [one, other] = access as [ClusterKeys, ClusterKeys];
  const issue = async () => ({ token: await tokenOf(other, "anna"), ...(await certificateOf(other, "anna")) });
  const old = await issue();
  await rotate(one, dayMs);
  const next = await issue();
  const verdicts = async () => [
    ...[await accepts(other, old.token), await other.verifyClient(old.der)],
    ...[await accepts(one, next.token), await one.verifyClient(next.der)],
  ];
  expect(await verdicts()).toEqual([true, true, true, true]);
  const ending = (await one.credentials.list()).filter(({ state }) => state === "previous key");
  expect(ending.map(({ expiresMs }) => expiresMs - clock.wallMs())).toEqual([dayMs, dayMs]);
  const changed = Promise.all(access.map(nextChange));
  setTime(clock.wallMs() + dayMs);
  clock.advance(2_000);
  await changed;
  expect(await verdicts()).toEqual([false, false, true, true]);
  expect(await one.credentials.list()).toHaveLength(2);
});

test("rotating without an overlap also ends earlier overlaps of that key, and leaves the other key alone", async () => {
  const keys = (await cluster(1, 1)).access[0]!;
  const token = await tokenOf(keys, "anna");
  const { der } = await certificateOf(keys, "anna");
  await rotate(keys, dayMs);
  expect((await rotate(keys, 0, ["token-key"])).previous).toMatchObject([{ kind: "authority" }]);
  expect([await accepts(keys, token), await keys.verifyClient(der)]).toEqual([false, true]);
  await keys.credentials.retire();
  expect(await keys.verifyClient(der)).toBe(false);
});

test("the encryption keys of a removed master do not open the new signing keys", async () => {
  const nodes = await cluster(2, 2);
  const [kept, removed] = nodes.access as [ClusterKeys, ClusterKeys];
  await kept.certificateAuthority();
  const known = await removed.keyring.keys();
  const opens = async () =>
    decryptValue(known, Buffer.from((await recordOf(nodes)).encrypted, "base64"), recordKey) !== undefined;
  expect(await opens()).toBe(true);
  nodes.nodes.delete(nodes.ids[1]!);
  await rotate(kept, dayMs);
  expect(await opens()).toBe(false);
  expect((await kept.keyring.describe()).holders).toEqual([nodes.ids[0]]);
});

test("removing a current or former master comes with advice, and removing a worker does not", async () => {
  const { access, nodes, ids, record } = await cluster(3, 2);
  const keys = access[0]!;
  await keys.certificateAuthority();
  nodes.set(ids[1]!, record(2));
  await keys.keyring.reconcile();
  const advice = expect.stringContaining("revoada credential rotate");
  expect(await Promise.all(ids.map((id) => keys.removalWarning(id)))).toEqual([advice, advice, undefined]);
});

test("a limited node can neither list, revoke nor rotate", async () => {
  const { access, nodes, ids, record } = await cluster(2, 1);
  nodes.set(ids[1]!, { ...record(1), limitedTo: "worker" });
  const { credentials } = access[1]!;
  const attempts = [
    credentials.list(),
    credentials.revoke({ user: "anna" }),
    credentials.retire(),
    rotate(access[1]!, 0),
  ];
  await Promise.all(attempts.map((attempt) => expect(attempt).rejects.toMatchObject({ code: "ACCESS_DENIED" })));
});

test("after two rotations, clients that know only one of the three authorities accept a server", async () => {
  // TLS judges certificates by the machine's clock.
  const keys = (await cluster(1, 1, Date.now())).access[0]!;
  const authorities = [await keys.certificateAuthority()];
  while (authorities.length < 3) authorities.push(await rotate(keys, 0).then(() => keys.certificateAuthority()));
  const { certificate: cert, privateKey: key } = await keys.serverCertificate(["localhost"]);
  const server = createServer({ cert, key }, (socket) => socket.on("error", () => undefined));
  onTestFinished(() => void server.close());
  await once(server.listen(0, "127.0.0.1"), "listening");
  expect(new Set(authorities).size).toBe(3);
  for (const ca of authorities) {
    const client = connect({
      port: (server.address() as AddressInfo).port,
      host: "127.0.0.1",
      servername: "localhost",
      ca,
    });
    await once(client, "secureConnect");
    client.destroy();
  }
});

test("a pod's default token lasts a year, names its node, and is replaced after 80 % of an hour, a rotation or its revocation", async () => {
  const { access, catalog, clock, settable, setTime } = await cluster(1, 1);
  const keys = access[0]!;
  const pod = {
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name: "web", uid: "1" },
    spec: { nodeName: "n0", containers: [] },
  };
  await objectCatalog(catalog, storedObjectCodec(defaultFormats())).write({
    writes: [
      {
        type: "put",
        ref: { kind: "ServiceAccount", namespace: "default", name: "default" },
        value: { metadata: {} },
      },
      { type: "put", ref: { kind: "Node", name: "n0" }, value: { metadata: { uid: "3" } } },
      { type: "put", ref: { kind: "Pod", namespace: "default", name: "web" }, value: pod },
    ],
  });
  const issuer = podTokenIssuer(keys, settable);
  const issue = () => issuer(pod, { expirationSeconds: 3607 });
  const tokens = [await issue()];
  const { exp, iat, "kubernetes.io": bound } = claimsOf(tokens[0]!);
  expect([exp - iat, bound.warnafter - iat, bound.node]).toEqual([yearMs / 1000, 3607, { name: "n0", uid: "3" }]);
  // The account was stored without a uid. A derived one would not outlast a restore.
  expect(bound.serviceaccount).toEqual({ name: "default" });
  const causes = [
    () => setTime(clock.wallMs() + 2_900_000),
    () => rotate(keys, dayMs, ["token-key"]),
    () => keys.credentials.revoke({ text: tokens.at(-1)! }),
  ];
  for (const cause of causes) {
    expect(await issue()).toBe(tokens.at(-1));
    await cause();
    tokens.push(await issue());
  }
  expect(new Set(tokens).size).toBe(4);
});

/** Starts a server's renewals. `next` runs timers until it has another certificate. */
async function serving({ access, clock, settable }: TestCluster) {
  const stop = new AbortController();
  onTestFinished(() => stop.abort());
  let installed = Promise.withResolvers<ServerCredentials>();
  const options = {
    access: access[0]!,
    names: ["localhost"],
    clock: settable,
    logger: silentLogger,
    signal: stop.signal,
  };
  await keepCertificate(options, (credentials) => installed.resolve(credentials));
  const next = (cause: () => unknown): Promise<ServerCredentials> => {
    installed = Promise.withResolvers();
    return settled(
      clock,
      Promise.resolve(cause()).then(() => (clock.advance(10_000), installed.promise)),
    );
  };
  return { first: await installed.promise, next, stop };
}

test("a renewal that keeps failing is a failing task until it succeeds", async () => {
  const certificate = await (await cluster(1, 1, today)).access[0]!.serverCertificate(["localhost"]);
  const access = { certificateAuthority: async () => "ca", serverCertificate: async () => certificate };
  const clock = virtualClock();
  const monitor = new FailureMonitor(silentLogger);
  const { signal } = new AbortController();
  await keepCertificate({ access, names: [], clock, logger: monitor.logger, signal }, () => undefined);
  access.certificateAuthority = () => Promise.reject(new Error("damaged"));
  await clock.advanceAsync(60_000);
  expect(monitor.failingTasks()).toMatchObject([{ error: "damaged" }]);
  access.certificateAuthority = async () => "ca";
  await clock.advanceAsync(20_000);
  expect(monitor.failingTasks()).toEqual([]);
});

const isValidAt = (pem: string, atMs: number) => validityOf(pem).fromMs <= atMs && atMs < validityOf(pem).untilMs;
const today = Date.UTC(2027, 0, 1);

test.each([
  ["in 1970", dayMs, today],
  ["in the future", Date.UTC(2060, 0, 1), today],
  ["eleven years ago", today, today + 11 * yearMs],
])("a cluster that was founded %s has valid certificates once its clock is set", async (_when, foundedMs, nowMs) => {
  const nodes = await cluster(1, 1, foundedMs);
  const keys = nodes.access[0]!;
  const { first, next } = await serving(nodes);
  const { cert } = await next(() => {
    nodes.setTime(nowMs);
    expect(keys.certificateProblems().join()).toContain("the certificate for localhost");
  });
  await keys.credentials.status();
  expect([isValidAt(cert, nowMs), isValidAt(await keys.certificateAuthority(), nowMs)]).toEqual([true, true]);
  expect(new X509Certificate(cert).verify(new X509Certificate(first.ca).publicKey)).toBe(true);
  expect(keys.certificateProblems()).toEqual([]);
});

test("a master renews an authority that ends within two years, without being asked", async () => {
  const nodes = await cluster(1, 1, today);
  const keys = nodes.access[0]!;
  const before = await keys.credentials.status();
  const changed = nextChange(keys);
  nodes.setTime(today + 8.5 * yearMs);
  nodes.clock.advance(2_000);
  await changed;
  expect((await keys.credentials.status()).authority).toEqual({
    id: before.authority.id,
    expiresMs: today + 18.5 * yearMs + 2_000,
  });
});

test("a server gets a certificate of the new authority after a rotation", async () => {
  const nodes = await cluster(1, 1);
  const { first, next } = await serving(nodes);
  const { cert, ca } = await next(() => rotate(nodes.access[0]!, dayMs));
  expect(ca).toContain(first.ca);
  expect(ca.startsWith(first.ca)).toBe(false);
  expect(new X509Certificate(cert).verify(new X509Certificate(ca).publicKey)).toBe(true);
});

test("a certificate that is not renewed is a problem 30 days before it expires, until its server stops", async () => {
  const nodes = await cluster(1, 1, today);
  const { stop } = await serving(nodes);
  const problemsAt = (days: number) => (nodes.setTime(today + days * dayMs), nodes.access[0]!.certificateProblems());
  expect(problemsAt(334)).toEqual([]);
  expect(problemsAt(336)).toEqual([expect.stringContaining("expires at 2028-01-01")]);
  stop.abort();
  expect(problemsAt(336)).toEqual([]);
});

test("a node that first verifies a token without a quorum goes by its replica, revocations included", async () => {
  const { access, catalog } = await cluster(2, 2);
  const good = await tokenOf(access[0]!, "anna");
  const revoked = await tokenOf(access[0]!, "ben");
  await access[0]!.credentials.revoke({ user: "ben" });
  const range = catalog.range.bind(catalog);
  catalog.range = (request, options) =>
    options?.consistency === "stale"
      ? range(request, options)
      : Promise.reject(new FabricError("RAFT_NO_QUORUM", "no leader"));
  expect([await accepts(access[1]!, good), await accepts(access[1]!, revoked)]).toEqual([true, false]);
});

test("each kind of revocation is the latest one for its user, and a change of the keys for everybody", async () => {
  const keys = (await cluster(1, 1)).access[0]!;
  const first = await tokenOf(keys, "anna");
  const second = await tokenOf(keys, "anna");
  const latest = () => Promise.all(["anna", "bert"].map((user) => keys.lastRevocation({ user, consistency: "stale" })));
  const changedBy = async (step: () => Promise<unknown>) => {
    const before = await latest();
    await step();
    return (await latest()).map((revision, index) => revision > before[index]!);
  };
  expect(await latest()).toEqual([0, 0]);
  for (const order of [{ ids: [claimsOf(first).jti] }, { text: second }, { user: "anna" }, { user: "anna" }])
    expect(await changedBy(() => keys.credentials.revoke(order))).toEqual([true, false]);
  expect(await changedBy(() => keys.credentials.revoke({ user: "bert" }))).toEqual([false, true]);
  for (const step of [() => rotate(keys, dayMs), () => keys.credentials.retire(), () => rotate(keys, 0)])
    expect(await changedBy(step)).toEqual([true, true]);
});
