import { KeyObject, type webcrypto } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import * as x509 from "../../src/access/x509.ts";
import { callWebhook } from "../../src/http/backend.ts";

interface Issued {
  readonly name: string;
  readonly pem: string;
  readonly key: webcrypto.CryptoKey;
}

async function issue(
  name: string,
  issuer: Issued | undefined,
  extensions: x509.Extension[],
  { until = "2100", hash = "SHA-256" } = {},
): Promise<Issued> {
  const signingAlgorithm = { name: "ECDSA", namedCurve: "P-256", hash };
  const { publicKey, privateKey: key } = await crypto.subtle.generateKey(signingAlgorithm, true, ["sign", "verify"]);
  const certificate = await x509.X509CertificateGenerator.create({
    subject: `CN=${name}`,
    issuer: `CN=${issuer?.name ?? name}`,
    notBefore: new Date("2000"),
    notAfter: new Date(until),
    signingKey: issuer?.key ?? key,
    signingAlgorithm,
    publicKey,
    extensions,
  });
  return { name, pem: certificate.toString("pem"), key };
}

async function call(chain: readonly Issued[], bundle: readonly Pick<Issued, "pem">[]): Promise<unknown> {
  const join = (list: typeof bundle): string => list.map(({ pem }) => pem).join("\n");
  const key = KeyObject.from(chain[0]!.key).export({ type: "pkcs8", format: "pem" });
  const tls = { cert: join(chain), key, ciphers: "DEFAULT:@SECLEVEL=0" };
  const hook = createServer(tls, (_request, response) => response.end("{}"));
  await once(hook.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => hook.close().closeAllConnections());
  const config = { url: `https://127.0.0.1:${(hook.address() as AddressInfo).port}`, caBundle: btoa(join(bundle)) };
  const { signal } = new AbortController();
  return callWebhook(config, {}, { resolveService: async () => [], timeoutMs: 30_000, signal });
}

const authority = new x509.BasicConstraintsExtension(true, undefined, true);
const address = (value: string) => new x509.SubjectAlternativeNameExtension([{ type: "ip", value }]);
const usage = (id: string) => new x509.ExtendedKeyUsageExtension([id]);
const here = address("127.0.0.1");
const only192 = new x509.Extension("2.5.29.30", true, Buffer.from("300ea00c300a8708c0000200ffffff00", "hex"));

const root = await issue("root", undefined, [authority]);
const namesake = await issue("root", undefined, [authority]);
const expiredRoot = await issue("root", undefined, [authority], { until: "2001" });
const limitedRoot = await issue("root", undefined, [authority, only192]);
const intermediate = await issue("intermediate", root, [authority]);
const server = await issue("server", intermediate, [here]);
const expired = await issue("server", root, [here], { until: "2001" });
const signer = await issue("own", undefined, [here, new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign)]);
const damaged = { pem: "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----" };

test.each([
  ["the root", [server, intermediate], [root]],
  ["an intermediate", [server, intermediate], [intermediate]],
  ["the server's own certificate", [server, intermediate], [server]],
  ["the root after a damaged certificate", [server, intermediate], [damaged, root]],
  ["the root after another of its name", [await issue("server", root, [here])], [namesake, root]],
  ["a root with the server's subject", [await issue("root", root, [here])], [root]],
  ["the root of a certificate for any purpose", [await issue("server", root, [here, usage("2.5.29.37.0")])], [root]],
  ["the server's own, with the key usage of an authority", [signer], [signer]],
])("a webhook is trusted if the caBundle has %s", async (_what, chain, bundle) => {
  expect(await call(chain, bundle)).toEqual({});
});

// Most have their issuer's subject, so that the decision is not left to OpenSSL.
test.each([
  ["is signed by another key", await issue("root", namesake, [here]), root],
  ["is a sibling of the trusted one", await issue("server", intermediate, [here]), server],
  ["is signed by one that is no authority", await issue("server", server, [here]), server],
  ["has another address", await issue("root", root, [address("192.0.2.1")]), root],
  ["is for clients", await issue("root", root, [here, usage(x509.ExtendedKeyUsage.clientAuth)]), root],
  ["is signed with SHA-1", await issue("root", root, [here], { hash: "SHA-1" }), root],
  ["has expired, although it is in the bundle", expired, expired],
  ["has an expired root", await issue("root", expiredRoot, [here]), expiredRoot],
  ["is outside the names of its root", await issue("root", limitedRoot, [here]), limitedRoot],
])("a webhook is refused if its certificate %s", async (_what, certificate, trusted) => {
  await expect(call([certificate], [trusted])).rejects.toThrow(/is not trusted|does not match/);
});

test("a caBundle without a certificate is named as the cause", async () => {
  await expect(call([server], [{ pem: "\n" }])).rejects.toThrow("the CA bundle has no certificate");
});
