/** Labels that treat some paths of a host differently, and the advice that `up` gives about labels. */
import { describe, expect, test } from "vitest";
import { publishedOf, stepsOf, user } from "./access-world.ts";
import { allOf, convert, port, refusals, warningsOf } from "./projects.ts";

const host = "Host(`a.example.org`)";
const flags = { host: ["web=a.example.org"] };
const sections: Record<string, string> = { r: "routers", m: "middlewares", s: "services" };

type Labels = Record<string, string>;

/** `r.`, `m.` and `s.` begin the labels of routers, middlewares and services. */
function labelled(labels: Labels, more: object = {}) {
  const expand = (key: string) => key.replace(/^([rms])\./, (_, letter: string) => `traefik.http.${sections[letter]}.`);
  const entries = Object.entries(labels).map(([key, value]) => [expand(key), value]);
  return { expose: [80], labels: Object.fromEntries(entries), ...more };
}

const using = (key: string, value: string): Labels => ({
  "r.a.rule": host,
  "r.a.middlewares": "x",
  [`m.x.${key}`]: value,
});
const redirect = (regex: string, replacement = "https://b.example.org/"): Labels => ({
  ...using("redirectregex.regex", regex),
  "m.x.redirectregex.replacement": replacement,
});
const onPaths = (rule: string, key: string, value: string): Labels => ({
  ...using(key, value),
  "r.a.rule": `${host} && (${rule})`,
  "r.b.rule": host,
});

describe("a redirect or a rewrite", () => {
  test.each<Labels>([
    using("addprefix.prefix", "/public"),
    using("replacepath.path", "/public"),
    using("replacepathregex.regex", "^/admin.*"),
    using("replacepathregex.regex", "^/(.*)"),
    using("stripprefixregex.regex", "/admin.*"),
    { ...using("chain.middlewares", "y"), "m.y.addprefix.prefix": "/public" },
    redirect("^https://a.example.org/admin.*"),
    redirect("/admin"),
    redirect("^https://a.example.org/(.+)"),
    redirect("^https://.*admin"),
    redirect(String.raw`^https://.*\.php`),
    redirect("^https://(.*)/(.well-known|admin)"),
    redirect("^https://[^/]+/$|/admin"),
    redirect("^https://[^/]+(/.well-known)?/admin"),
    onPaths("Path(`/.well-known/a`) || PathPrefix(`/admin`)", "redirectregex.regex", ".*"),
    onPaths("!PathPrefix(`/.well-known`)", "redirectregex.regex", ".*"),
    { "caddy.redir": "/admin* /" },
    { "caddy.rewrite": "* /public{uri}" },
    { "caddy.respond": "/admin* 403" },
    { "caddy.reverse_proxy.rewrite": "/public{uri}" },
    { "traefik.frontend.rule": "Host:a.example.org;AddPrefix:/public" },
  ])("%j may keep visitors from some paths, so the owner has to say who may visit", (labels) => {
    const web = labelled(labels);
    expect(convert({ web }).urls).toEqual([]);
    expect(refusals({ web }, { flags })).toContain("Pass --login web=USER in its place, or --public web");
    expect(stepsOf(convert({ web }, { flags: { ...flags, public: ["web"] } }))).toEqual([]);
  });

  test.each<Labels>([
    redirect("https://(.*)/.well-known/(?:card|cal)dav"),
    redirect("^http://(.*)"),
    redirect(String.raw`^https?://www\.(.+)`),
    redirect(String.raw`^https?://(?:www\.)?example\.org/(.*)`),
    redirect(String.raw`^https?://(.*)\.example\.org/(.*)`),
    redirect("^https://www.example.org/(.+)", "https://example.org/$${1}"),
    redirect(String.raw`^https?:\/\/([^\/]+)\/?$`),
    redirect("^https://a.example.org/$"),
    using("replacepathregex.regex", String.raw`^/\.well-known/ca(l|rd)dav`),
    using("replacepathregex.regex", "^/$"),
    using("stripprefix.prefixes", "/app"),
    onPaths("Path(`/`)", "redirectregex.regex", ".*"),
    onPaths("PathPrefix(`/.well-known/`)", "replacepath.path", "/dav"),
    { "caddy.redir": "https://b.example.org{uri} permanent" },
    { "caddy.redir_0": "/.well-known/carddav /remote.php/dav 301", "caddy.redir_1": "/ /admin" },
    { "caddy.respond": "/.well-known/matrix/* {}", "caddy.rewrite": "/ /index.html" },
    { "traefik.frontend.rule": "Host:a.example.org;PathPrefix:/" },
  ])("%j guards nothing", (labels) => {
    expect(stepsOf(convert({ web: labelled(labels) }, { flags }))).toEqual([]);
  });
});

describe("a second router of a host", () => {
  const hub = { "r.a.rule": `${host} && Path(\`/hub\`)`, "r.a.service": "a", "s.a.loadbalancer.server.port": "3012" };
  const main = { "r.b.rule": host, "r.b.service": "b", "s.b.loadbalancer.server.port": "80" };

  test.each<[string, Record<string, object>]>([
    ["port", { web: labelled({ ...hub, ...main }) }],
    ["service", { api: labelled(hub), web: labelled(main) }],
  ])("that leads to another %s is refused, and warned of once a flag names the host", (_, services) => {
    expect(refusals(services)).toMatch(/router a to port 3012 .* --host web:80=a\.example\.org$/);
    const result = convert(services, { flags: { host: ["web:80=a.example.org"] } });
    expect([result.urls.length, warningsOf(result)]).toEqual([1, expect.stringContaining("router a to port 3012")]);
  });

  test("that leads to the same port, or has a host of its own, is served", () => {
    expect(warningsOf(convert({ web: labelled({ ...hub, ...main, "r.a.service": "b" }) }))).toBe("");
    expect(convert({ web: labelled({ ...hub, ...main, "r.a.rule": "Host(`b.example.org`)" }) }).urls).toHaveLength(2);
  });
});

test.each(["web", "http", "https", "websecure", "web-secure", "web_secure", "web-secured", "vpn,web"])(
  "a router with the entry points %s is published",
  (names) => {
    expect(convert({ web: labelled({ "r.a.rule": host, "r.a.entrypoints": names }) }).urls).toHaveLength(1);
  },
);

describe("the host in the labels of a service that shares another's network", () => {
  const web = labelled({ "r.a.rule": host }, { network_mode: "service:vpn" });

  test("has that service's certificate and login", () => {
    const result = convert({ vpn: {}, web: { ...web, "x-revoada": { "tls-secret": "own", login: [user] } } });
    expect(allOf(result, "Ingress")).toMatchObject([{ spec: { tls: [{ secretName: "own" }] } }]);
    expect([stepsOf(result), warningsOf(result)]).toEqual([["login"], expect.not.stringContaining("no effect")]);
  });

  test("is not left open by a guard on the other, whose allow list still holds for its ports", () => {
    const vpn = { ports: [port("6881", 6881)], "x-revoada": { allow: ["192.0.2.0/24"] } };
    expect(refusals({ vpn, web })).toContain("the guard of vpn does not cover the host of web");
    const result = convert({ vpn, web }, { flags: { public: ["web"] } });
    expect(publishedOf(result)?.loadBalancerSourceRanges).toEqual(["192.0.2.0/24"]);
  });
});

test.each([
  ["web", "vpn", { vpn: labelled({ "r.a.rule": host }) }, []],
  ["web", "vpn", {}, ["vpn:80=a.example.org"]],
  ["vpn", "web", {}, ["web:80=a.example.org"]],
])("a login for %s does not leave a host of %s in the same pod open", (guarded, hosted, more, hosts) => {
  const services = { vpn: {}, web: { network_mode: "service:vpn" }, ...more };
  const asked = { host: hosts, login: [`${guarded}=${user}`] };
  expect(refusals(services, { flags: asked })).toContain(`guard of ${guarded} does not cover the host of ${hosted}`);
  expect(stepsOf(convert(services, { flags: { ...asked, public: [hosted] } }), hosted)).toEqual([]);
  expect(stepsOf(convert(services, { flags: { ...asked, login: [`${hosted}=${user}`] } }), hosted)).toEqual(["login"]);
});

describe("the advice", () => {
  const ports = [port("8989", 8989)];

  test("for a port behind a guard that is not translated names the flags that are missing", () => {
    const web = labelled({ "r.a.rule": host, "r.a.middlewares": "authelia@docker" }, { ports, expose: [] });
    for (const refusal of [refusals({ web }), refusals({ web }, { flags })]) {
      expect(refusal).toContain("past the guard of web. Pass --login web=USER, or");
      expect(refusal).not.toContain("--host");
    }
    expect(stepsOf(convert({ web }, { flags: { login: [`web=${user}`] } }))).toEqual(["login"]);
    const caddy = labelled({ "caddy.basicauth.me": "hash" }, { ports });
    expect(refusals({ web: caddy })).toContain("Pass --host web:8989=HOST --login web=USER, or");
    const advised = { host: ["web:8989=a.example.org"], login: [`web=${user}`] };
    expect(stepsOf(convert({ web: caddy }, { flags: advised }))).toEqual(["login"]);
  });

  test("for a port that speaks HTTPS does not lead a host to it", () => {
    const server = { "s.a.loadbalancer.server.port": "8443", "s.a.loadbalancer.server.scheme": "https" };
    const warnings = warningsOf(convert({ web: labelled({ "r.a.rule": host, ...server }) }));
    expect(warnings).toMatch(/Publish that port under ports, or .* --host web:PORT=a\.example\.org$/);
  });
});
