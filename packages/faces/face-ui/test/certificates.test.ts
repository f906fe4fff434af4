import { X509Certificate } from "node:crypto";
import { FabricError, type ObjectValue } from "@revoada/fabric";
import { expect, onTestFinished, test, vi } from "vitest";
import { appsOn, overviewOf, shop } from "./app-reports.ts";
import { anna, TestPage } from "./support.ts";

/** For shop.example.org and *.shop.example.org, for 90 days. */
const pem = `-----BEGIN CERTIFICATE-----
MIIBwDCCAWagAwIBAgIUILm74Xtl7SKL0Zlvb7M5KfJ7JakwCgYIKoZIzj0EAwIw
KTEaMBgGA1UECgwRRXhhbXBsZSBBdXRob3JpdHkxCzAJBgNVBAMMAkUxMB4XDTI3
MDEwMjE4NDkwNVoXDTI3MDQwMjE4NDkwNVowDzENMAsGA1UEAwwEc2hvcDBZMBMG
ByqGSM49AgEGCCqGSM49AwEHA0IABJGUxbA60jMrbABwhy/E9Bx9orw0ajY4LZWD
CtraAiUb5lAF0m39Ak/ubjqjixWqLtO+A8WEhD7qqMpMvNB/aiqjgYUwgYIwHQYD
VR0OBBYEFNIlhA2xNWikuBoa8iwmGF6GdJuUMB8GA1UdIwQYMBaAFABy+TYOCuC5
/g3r4gdTFSH4J0FAMA8GA1UdEwEB/wQFMAMBAf8wLwYDVR0RBCgwJoIQc2hvcC5l
eGFtcGxlLm9yZ4ISKi5zaG9wLmV4YW1wbGUub3JnMAoGCCqGSM49BAMCA0gAMEUC
IQCppkGJUmbRf2u2CseDJLgtGUZISXZCXMh9/paYdyD04QIgR3Htuv/waPeBe7tJ
7GP2yEaMKoIHl3IB6HZ9O9C+rss=
-----END CERTIFICATE-----`;
const expiresMs = new X509Certificate(pem).validToDate.getTime();
const key = btoa("confidential");

function ingress({ host = "shop.example.org", secretName = "shop", issuance = {}, spec = {} } = {}) {
  return {
    metadata: { annotations: { "revoada.dev/https": JSON.stringify([issuance]) } },
    spec: { rules: [{ host }], tls: [{ hosts: [host], secretName }], ...spec },
  };
}

interface Changes {
  readonly url?: string;
  readonly Ingress?: ObjectValue;
  readonly Secret?: ObjectValue | undefined;
}

async function pageWith({ url = "https://shop.example.org", ...changes }: Changes = {}, daysLeft = 60) {
  vi.setSystemTime(expiresMs - daysLeft * 86_400_000);
  onTestFinished(() => void vi.useRealTimers());
  const app = { ...shop, programs: [], urls: [{ url, ingress: "shop" }] };
  const page = new TestPage({ overview: overviewOf(() => ({ apps: [app] })) });
  const { Ingress, Secret } = {
    Ingress: ingress(),
    Secret: { data: { "tls.crt": btoa(pem), "tls.key": key } },
    ...changes,
  };
  await page.put({ group: "networking.k8s.io", kind: "Ingress", namespace: "team", name: "shop" }, Ingress);
  if (Secret !== undefined) await page.put({ kind: "Secret", namespace: "team", name: "shop" }, Secret);
  return page;
}

async function certificateOn(page: TestPage, user?: typeof anna) {
  const [app] = await appsOn(page, user);
  expect(app?.urls).toHaveLength(1);
  return app?.urls[0]?.certificate;
}

test("a URL has the issuer and end of its certificate, but nothing else of the Secret", async () => {
  expect(await certificateOn(await pageWith())).toEqual({
    state: "Valid",
    tone: "good",
    issuer: "Example Authority",
    expiresMs,
  });
});

const failing = ingress({ issuance: { secret: "shop", state: "failing", message: "no answer" } });
test.for<[string | undefined, Changes, number?]>([
  ["Expires soon", {}, 3],
  ["Expired", {}, -1],
  ["Wrong name", { url: "https://wiki.example.org/pages", Ingress: ingress({ host: "wiki.example.org" }) }],
  ["Missing", { Ingress: ingress({ secretName: "no/name" }) }],
  ["Unreadable", { Secret: { data: { "tls.crt": key, "tls.key": key } } }],
  ["Not renewed", { Ingress: failing }],
  ["Not issued", { Ingress: failing, Secret: undefined }],
  ["Valid", { url: "https://*.shop.example.org", Ingress: ingress({ host: "*.shop.example.org" }) }],
  ["Valid", { url: "https://192.0.2.100", Ingress: ingress({ host: "", spec: { tls: [{ secretName: "shop" }] } }) }],
  ["The controller's default", { Ingress: ingress({ secretName: "" }) }],
  [undefined, { url: "http://shop.example.org" }],
])("a certificate can be: %s (%#)", async ([state, changes, daysLeft]) => {
  expect((await certificateOn(await pageWith(changes, daysLeft)))?.state).toBe(state);
});

test("a Secret that cannot be decrypted is named, and does not fail the read of all certificates", async () => {
  const page = await pageWith();
  const { objects } = page.context;
  const get = objects.get.bind(objects);
  vi.spyOn(objects, "get").mockImplementation((ref, options) =>
    ref.kind === "Secret" ? Promise.reject(new FabricError("ACCESS_SECRET_UNREADABLE", "no key")) : get(ref, options),
  );
  expect(await certificateOn(page)).toMatchObject({ why: "the Secret shop cannot be decrypted" });
});

test.for<[readonly string[], string]>([
  [["pods", "ingresses"], "Unknown"],
  [["pods", "ingresses", "secrets"], "Valid"],
])("for a user with rights on %j, the certificate is %s", async ([resources, state]) => {
  const page = await pageWith();
  await page.allow(resources, "team");
  expect(await certificateOn(page, anna)).toMatchObject({ state });
});
