import { generateKeyPairSync, type KeyObject } from "node:crypto";
import { once } from "node:events";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { connect } from "node:http2";
import { createServer, type Server } from "node:https";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import { type Clock, type ServedFaceSettings, silentLogger } from "@revoada/fabric";
import { systemClock } from "@revoada/fabric/node";
import { createLocalJWKSet } from "jose/jwks/local";
import { SignJWT } from "jose/jwt/sign";
import { afterAll, beforeAll, beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { userOfClaims } from "../../src/access/oidc/claims.ts";
import { ProviderKeys } from "../../src/access/oidc/provider-keys.ts";
import type { OidcSettings } from "../../src/access/oidc/settings.ts";
import { at, type Json } from "../../src/api/object.ts";
import { parseSettings } from "../../src/settings.ts";
import { adminClient, clientWith, created } from "../support/client.ts";
import { TestAccess } from "../support/test-access.ts";
import { startTestFace, type TestFace } from "../support/test-face.ts";

interface Key {
  readonly kid: string | undefined;
  readonly alg: string;
  readonly publicKey: KeyObject;
  readonly privateKey: KeyObject;
}

const rsa: Key = { kid: "rsa", alg: "RS256", ...generateKeyPairSync("rsa", { modulusLength: 2048 }) };
const ecKey = (kid?: string): Key => ({ kid, alg: "ES256", ...generateKeyPairSync("ec", { namedCurve: "P-256" }) });

let server: Server;
let directory: string;
let issuer: string;
let provider: { keys: readonly Key[]; mood: "up" | "down" | "silent"; fetches: number };
let logs: string[];
let skippedMs: number;
const timers = new Set<{ readonly dueMs: number; readonly callback: () => void }>();

const system = systemClock();
const clock: Clock = {
  ...system,
  wallMs: () => system.wallMs() + skippedMs,
  monotonicMs: () => system.monotonicMs() + skippedMs,
  schedule(delayMs, callback) {
    const timer = { dueMs: clock.monotonicMs() + delayMs, callback };
    timers.add(timer);
    const cancel = system.schedule(delayMs, () => timers.delete(timer) && callback());
    return () => {
      timers.delete(timer);
      cancel();
    };
  },
};

function skip(ms: number): void {
  skippedMs += ms;
  for (const timer of timers) if (timer.dueMs <= clock.monotonicMs() && timers.delete(timer)) timer.callback();
}

beforeAll(async () => {
  const authority = await TestAccess.create();
  directory = await mkdtemp(join(tmpdir(), "oidc-"));
  const pem = await authority.certificateAuthority();
  await writeFile(join(directory, "ca.pem"), `\ufeff${pem.replaceAll("\n", "\r\n")}`);
  const { certificate, privateKey: key } = await authority.serverCertificate(["127.0.0.1"]);
  server = createServer({ cert: certificate, key }, ({ url }, response) => {
    if (provider.mood === "silent") return;
    if (provider.mood === "down") return void response.destroy();
    if (url === "/realm/.well-known/openid-configuration")
      return void response.end(JSON.stringify({ issuer, jwks_uri: `${issuer}keys` }));
    provider.fetches += 1;
    const keys = provider.keys.map(({ kid, publicKey }) => ({ ...publicKey.export({ format: "jwk" }), kid }));
    response.end(JSON.stringify({ keys }));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  issuer = `https://127.0.0.1:${(server.address() as AddressInfo).port}/realm/`;
});

afterAll(async () => {
  server.close().closeAllConnections();
  await rm(directory, { recursive: true });
});

beforeEach(() => {
  provider = { keys: [rsa], mood: "up", fetches: 0 };
  logs = [];
  skippedMs = 0;
});

function faceWith(settings: ServedFaceSettings = {}): Promise<TestFace> {
  const note = (message: string, fields?: object): void => void logs.push(`${message} ${JSON.stringify(fields)}`);
  return startTestFace({
    clock,
    logger: { ...silentLogger, info: note, warn: note },
    settings: { oidcIssuerUrl: issuer, oidcClientId: "k8s", oidcCaFile: join(directory, "ca.pem"), ...settings },
  });
}

const inSeconds = (seconds: number): number => Math.floor(clock.wallMs() / 1000) + seconds;

function tokenOf(claims: Json = {}, { kid, alg, privateKey }: Key = rsa): Promise<string> {
  return new SignJWT({ iss: issuer, aud: "k8s", sub: "anna", exp: inSeconds(3600), ...claims })
    .setProtectedHeader({ alg, ...(kid && { kid }) })
    .sign(privateKey);
}

/** The user, or the status of the refusal. */
async function whoami(face: TestFace, token: string): Promise<unknown> {
  const path = "/apis/authentication.k8s.io/v1/selfsubjectreviews";
  const answer = await clientWith(face, { token })(path, { method: "POST", body: {} });
  return at(answer.json, "status", "userInfo") ?? answer.status;
}

async function review(face: TestFace, spec: Json): Promise<unknown> {
  return (await created(await adminClient(face), "/apis/authentication.k8s.io/v1/tokenreviews", { spec }))["status"];
}

const anna = expect.objectContaining({ username: expect.stringMatching(/#anna$/) });
const minimal = { oidcIssuerUrl: "https://id.example", oidcClientId: "k8s" };

test("an ID token names a user whose groups have the rights that are bound to them", async () => {
  await using face = await faceWith({ oidcGroupsClaim: "groups", oidcGroupsPrefix: "oidc:" });
  const token = await tokenOf({ aud: ["other", "k8s"], groups: ["ops", "system:masters"], jti: "7" });
  expect(await whoami(face, token)).toEqual({
    username: `${issuer}#anna`,
    groups: ["oidc:ops", "oidc:system:masters", "system:authenticated"],
    extra: { "authentication.kubernetes.io/credential-id": ["JTI=7"] },
  });
  const list = async (): Promise<number> => (await clientWith(face, { token })("/api/v1/namespaces")).status;
  expect(await list()).toBe(403);
  await created(await adminClient(face), "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings", {
    metadata: { name: "ops" },
    roleRef: { kind: "ClusterRole", name: "cluster-admin" },
    subjects: [{ kind: "Group", name: "oidc:ops" }],
  });
  await expect.poll(list, { timeout: 15_000 }).toBe(200);
  expect(await review(face, { token })).toMatchObject({ authenticated: true, user: anna });
  expect(await review(face, { token, audiences: ["vault"] })).not.toHaveProperty("authenticated");
});

test("a token is refused for another audience, issuer, time, algorithm or signature", async () => {
  const other = ecKey("ec");
  provider.keys = [rsa, other];
  await using face = await faceWith();
  const valid = await tokenOf({ nbf: inSeconds(30), exp: inSeconds(120) });
  expect(await whoami(face, valid)).toEqual(anna);
  const [header, payload] = (await tokenOf({ sub: "root" })).split(".");
  const refused = [
    await tokenOf({ aud: "other" }),
    await tokenOf({ iss: "https://other.example" }),
    await tokenOf({ exp: inSeconds(-1) }),
    await tokenOf({ exp: undefined }),
    await tokenOf({ nbf: inSeconds(600) }),
    await tokenOf({}, other),
    `${Buffer.from('{"alg":"none"}').toString("base64url")}.${payload}.`,
    `${header}.${payload}.${valid.split(".")[2]}`,
  ];
  for (const token of refused) {
    skip(1_000);
    expect(await whoami(face, token)).toBe(401);
  }
  expect(logs).toContainEqual(expect.stringMatching(/^refused an OIDC token.*aud/));
  skip(120_000);
  expect(await whoami(face, valid)).toBe(401);
});

test("a new key works at once, also without an id, and a withdrawn one ends", async () => {
  await using face = await faceWith({ oidcSigningAlgs: "RS256,ES256" });
  const old = await tokenOf();
  expect(await whoami(face, old)).toEqual(anna);
  const unnamed = ecKey();
  provider.keys = [rsa, ecKey("other"), unnamed];
  skip(1_000);
  expect(await whoami(face, await tokenOf({}, unnamed))).toEqual(anna);
  provider.keys = [unnamed];
  const { fetches } = provider;
  skip(301_000);
  await expect.poll(() => provider.fetches, { timeout: 15_000 }).toBeGreaterThan(fetches);
  const afterCache = (): Promise<unknown> => {
    skip(11_000);
    return whoami(face, old);
  };
  await expect.poll(afterCache, { timeout: 15_000 }).toBe(401);
});

test("tokens with unknown keys share their requests to the provider", async () => {
  await using face = await faceWith({ oidcSigningAlgs: ["RS256", "ES256"] });
  await whoami(face, await tokenOf());
  const tokens = await Promise.all(Array.from({ length: 12 }, (_, index) => tokenOf({}, ecKey(`key-${index}`))));
  const startedMs = clock.monotonicMs();
  expect(new Set(await Promise.all(tokens.map((token) => whoami(face, token))))).toEqual(new Set([401]));
  expect(provider.fetches).toBeLessThanOrEqual(2 + (clock.monotonicMs() - startedMs) / 1000);
});

test("a provider that does not answer delays neither the start nor other users", async () => {
  provider.mood = "silent";
  const asked = once(server, "request");
  await using face = await faceWith();
  await asked;
  const waiting = whoami(face, await tokenOf());
  expect((await (await adminClient(face))("/api/v1/namespaces")).status).toBe(200);
  provider.mood = "down";
  server.closeAllConnections();
  expect(await waiting).toBe(401);
  provider.mood = "up";
  skip(1_000);
  expect(await whoami(face, await tokenOf())).toEqual(anna);
});

test.each([
  ["is down", { mood: "down" }],
  ["publishes none", { keys: [] }],
])("known keys stay in use while the provider %s", async (_, outage) => {
  await using face = await faceWith();
  await whoami(face, await tokenOf());
  Object.assign(provider, outage);
  skip(301_000);
  await expect.poll(() => logs.join(), { timeout: 15_000 }).toContain("failed to fetch the keys");
  expect(await whoami(face, await tokenOf())).toEqual(anna);
});

test.each([
  ["an unknown authority", () => ({ oidcCaFile: undefined }), /certificate/],
  ["another issuer", () => ({ oidcIssuerUrl: issuer.slice(0, -1) }), /calls itself/],
])("a provider with %s is not trusted, and the log says why", async (_, settings, reason) => {
  await using face = await faceWith(settings());
  await expect.poll(() => logs.join(), { timeout: 15_000 }).toMatch(reason);
  skip(1_000);
  expect(await whoami(face, await tokenOf({ iss: issuer, ...settings() }))).toBe(401);
});

test("a CA file without a certificate keeps the face from starting", async () => {
  await expect(faceWith({ oidcCaFile: import.meta.filename })).rejects.toThrow(/oidcCaFile.*certificates in PEM/);
});

test.each<[ServedFaceSettings, Json, string | RegExp]>([
  [{ oidcUsernamePrefix: "-" }, { sub: "a" }, "a"],
  [{ oidcUsernameClaim: "name" }, { name: "a" }, "https://id.example#a"],
  [{ oidcUsernameClaim: "name" }, { sub: "a" }, /name is missing/],
  [{ oidcUsernameClaim: "email" }, { email: "a@b" }, "a@b"],
  [{ oidcUsernameClaim: "email", oidcUsernamePrefix: "x:" }, { email: "a@b", email_verified: true }, "x:a@b"],
  [{ oidcUsernameClaim: "email" }, { email: "a@b", email_verified: "true" }, /email_verified/],
  [{ oidcUsernamePrefix: "-", oidcGroupsClaim: "g" }, { sub: "a", g: "one" }, "a one"],
  [{ oidcUsernamePrefix: "-", oidcGroupsClaim: "g" }, { sub: "a", g: null }, "a"],
  [{ oidcUsernamePrefix: "-", oidcGroupsClaim: "g" }, { sub: "a", g: ["system:masters", "one"] }, "a one"],
  [{ oidcUsernamePrefix: "-" }, { sub: "system:serviceaccount:traefik:traefik" }, /reserved/],
  [{ oidcUsernameClaim: "email" }, { email: "system:kube-scheduler" }, /reserved/],
  [{ oidcGroupsClaim: "g" }, { sub: "a", g: [1] }, /neither a text/],
  [{ oidcGroupsClaim: "g" }, { sub: "a", _claim_names: { g: "source" } }, /distributed/],
  [{ oidcUsernamePrefix: "-", oidcRequiredClaims: "hd=x,t=y=z" }, { sub: "a", hd: "x", t: "y=z" }, "a"],
  [{ oidcRequiredClaims: { hd: "x" } }, { sub: "a", hd: ["x"] }, /required claim hd/],
])("with %j, the claims %j give %s", (settings, claims, expected) => {
  const shown = (): string => {
    const { name, groups } = userOfClaims(claims, parseSettings({ ...minimal, ...settings }).oidc as OidcSettings);
    return [name, ...groups.slice(0, -1)].join(" ");
  };
  if (typeof expected === "string") expect(shown()).toBe(expected);
  else expect(shown).toThrow(expected);
});

test.each<[ServedFaceSettings, RegExp]>([
  [{ oidcClientId: "k8s" }, /oidcIssuerUrl/],
  [{ oidcIssuerUrl: "https://id.example" }, /oidcClientId/],
  [{ ...minimal, oidcIssuerUrl: "http://id.example" }, /https URL/],
  [{ ...minimal, oidcIssuerUrl: "https://kubernetes.default.svc.cluster.local" }, /cluster's own/],
  [{ ...minimal, oidcSigningAlgs: "HS256" }, /some of RS256/],
  [{ ...minimal, oidcRequiredClaims: "hd" }, /claim=value/],
  [{ ...minimal, oidcGroupsPrefix: "x:" }, /oidcGroupsClaim/],
  [{ authenticationConfig: "a.yaml" }, /structured authentication is not supported/],
  [{ "authentication-token-webhook-config-file": "a.yaml" }, /webhook authentication is not supported/],
  [{ authorizationMode: "Webhook" }, /RBAC/],
])("the settings %j are refused", (settings, message) => {
  expect(() => parseSettings(settings)).toThrow(message);
});

test("discovery over HTTP/2 names the server, and its issuer is an audience of the API", async () => {
  await using face = await startTestFace();
  const token = await face.access.token({ name: "admin", groups: ["system:masters"] });
  const session = connect(face.url, { ca: await face.access.certificateAuthority() });
  const request = session.request({ ":path": "/.well-known/openid-configuration", authorization: `Bearer ${token}` });
  const discovery = (await json(request).finally(() => session.close())) as Json;
  expect(discovery["jwks_uri"]).toBe(`${face.url}/openid/v1/jwks`);

  const admin = await adminClient(face);
  const accounts = "/api/v1/namespaces/default/serviceaccounts";
  await created(admin, accounts, { metadata: { name: "robot" } });
  const issue = async (...audiences: readonly unknown[]): Promise<string> =>
    at(await created(admin, `${accounts}/robot/token`, { spec: { audiences } }), "status", "token") as string;
  const audiences = [discovery["issuer"]];
  expect(await whoami(face, await issue(...audiences))).toHaveProperty("username");
  expect(await whoami(face, await issue("vault"))).toBe(401);
  expect(await review(face, { token: await issue(), audiences })).toMatchObject({ authenticated: true, audiences });
  expect(await review(face, { token: await issue("vault"), audiences })).not.toHaveProperty("authenticated");
});

test("without oidcCaFile, the host's authorities are trusted", async () => {
  // They are read once for each environment.
  const { env } = process;
  process.env = { ...env, SSL_CERT_FILE: join(directory, "ca.pem") };
  onTestFinished(() => void (process.env = env));
  await using face = await startTestFace({ settings: { oidcIssuerUrl: issuer, oidcClientId: "k8s" } });
  expect(await whoami(face, await tokenOf())).toEqual(anna);
});

test.each([
  ["accounts.google.com", expect.objectContaining({ username: "https://accounts.google.com#anna" })],
  ["id.example", 401],
])("only Google's tokens may name their issuer without a scheme: %s", async (iss, expected) => {
  // Nothing is fetched.
  const keys = createLocalJWKSet({ keys: [{ ...rsa.publicKey.export({ format: "jwk" }), kid: "rsa" }] });
  using _follow = vi.spyOn(ProviderKeys.prototype, "follow").mockResolvedValue();
  using _latest = vi.spyOn(ProviderKeys.prototype, "latest").mockResolvedValue(keys);
  await using face = await faceWith({ oidcIssuerUrl: `https://${iss}` });
  expect(await whoami(face, await tokenOf({ iss }))).toEqual(expected);
});
