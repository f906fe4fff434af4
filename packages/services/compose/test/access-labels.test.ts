import type { ConfigMap } from "@revoada/workload/internal/objects";
import { describe, expect, test } from "vitest";
import { optionsOf, publishedOf, running, stepsOf, user } from "./access-world.ts";
import { after, allOf, bind, convert, podOf, port, refusals, secretValue, warningsOf } from "./projects.ts";

const host = "Host(`a.example.org`)";
const flags = { host: ["web=a.example.org"] };

/** `r.` and `m.` begin the labels of routers and middlewares. */
function labelled(labels: Record<string, string>, more: object = {}) {
  const expand = (key: string) =>
    key.replace(/^r\./, "traefik.http.routers.").replace(/^m\./, "traefik.http.middlewares.");
  return {
    expose: [80],
    labels: Object.fromEntries(Object.entries(labels).map(([key, value]) => [expand(key), value])),
    ...more,
  };
}

const login = { "r.a.rule": host, "r.a.middlewares": "auth", "m.auth.basicauth.users": user };

describe("a guard in Traefik's labels", () => {
  test("becomes a login, whose hashes are only in a Secret, and leaves the pod as it is", () => {
    const bcrypt = `you:$2y$05$${"a".repeat(53)}`;
    const result = convert({
      web: labelled({ ...login, "m.auth.basicauth.users": `${user},${bcrypt.replaceAll("$", "$$$$")}` }),
    });
    expect([result.urls, stepsOf(result), warningsOf(result)]).toEqual([["https://a.example.org"], ["login"], ""]);
    expect(secretValue(result, String(optionsOf(result)[0]?.["secret"]), "users")).toBe(`${user}\n${bcrypt}`);
    expect(JSON.stringify(result.objects)).not.toContain("{SHA}");
    expect(allOf(result, "Ingress")).toMatchObject([{ spec: { ingressClassName: "traefik" } }]);
    expect(podOf(result)).toEqual(podOf(convert({ web: {} })));
  });

  test("keeps the order of a chain that another service defines, and lets Traefik ask that service", () => {
    const auth = labelled(
      {
        "m.all.chain.middlewares": "zip, home@docker, sso",
        "m.zip.compress": "true",
        "m.home.ipWhiteList.sourceRange[0]": "10.0.0.0/8",
        "m.home.ipWhiteList.sourceRange[1]": "fd00::/8",
        "m.sso.forwardauth.address": "http://authelia:9091/api/verify?rd=1",
        "m.sso.forwardauth.authResponseHeaders": "Remote-User,Remote-Groups",
      },
      { container_name: "authelia" },
    );
    const result = convert({ auth, web: labelled({ "r.a.rule": host, "r.a.middlewares": "all" }) });
    expect(optionsOf(result)).toEqual([
      { sourceRange: ["10.0.0.0/8", "fd00::/8"] },
      {
        address: "http://auth.shop.svc.cluster.local.:9091/api/verify?rd=1",
        authResponseHeaders: ["Remote-User", "Remote-Groups"],
      },
    ]);
    expect(allOf(result, "NetworkPolicy")).toContainEqual(
      expect.objectContaining({
        spec: expect.objectContaining({
          ingress: [{ from: [expect.anything()], ports: [{ protocol: "TCP", port: 9091 }] }],
        }),
      }),
    );
    expect(warningsOf(result)).toContain("no effect: compress");
  });

  test.each<[string, Record<string, object>]>([
    [
      "a router for plain HTTP has none",
      { web: labelled({ ...login, "r.b.rule": host, "r.b.middlewares": "up", "m.up.redirectscheme.scheme": "https" }) },
    ],
    ["a path was open", { web: labelled({ ...login, "r.b.rule": `${host} && PathPrefix(\`/hook\`)` }) }],
    [
      "it is on the Traefik service",
      { web: labelled({ "traefik.http.services.s.middlewares": "auth", "m.auth.basicauth.users": user }) },
    ],
    [
      "it is on the service whose network it shares",
      { vpn: labelled(login), web: { network_mode: "service:vpn", expose: [80] } },
    ],
    ["another service has the router", { other: labelled({ ...login, "r.a.service": "web" }), web: { expose: [80] } }],
    ["it is among the labels for Swarm", { web: { expose: [80], deploy: { labels: labelled(login).labels } } }],
    ["Traefik is disabled for it", { web: labelled({ ...login, "traefik.enable": "false" }) }],
  ])("holds for the whole host if %s", (_, services) => {
    expect(stepsOf(convert(services, { flags }))).toEqual(["login"]);
  });

  test.each([
    { command: ["--entrypoints.websecure.http.middlewares=zip, auth@docker", "--api"] },
    { command: ["--entryPoints.websecure.http.middlewares", "auth@docker"] },
    { entrypoint: ["sh", "-c", "exec traefik --entrypoints.websecure.http.middlewares[0]='auth' --api"] },
    { environment: { TRAEFIK_ENTRYPOINTS_WEBSECURE_HTTP_MIDDLEWARES: "auth" } },
  ])("holds if it is on the entry point: %j", (more) => {
    const proxy = labelled({ "m.auth.basicauth.users": user, "m.zip.compress": "true" }, more);
    expect(stepsOf(convert({ proxy, web: labelled({ "r.a.rule": host }) }, { flags }))).toEqual(["login"]);
  });
});

describe("a guard that cannot be translated", () => {
  const using = (middleware: Record<string, string>) =>
    labelled({ "r.a.rule": host, "r.a.middlewares": "x", ...middleware });
  const admin = `${host} && PathPrefix(\`/admin\`)`;
  const cases: readonly [string, object, "login" | "allow"][] = [
    ["a middleware of a file", labelled({ "r.a.rule": host, "r.a.middlewares": "authelia@file" }), "login"],
    ["a middleware of another project", using({}), "login"],
    ["digest auth", using({ "m.x.digestauth.users": "me:realm:00" }), "login"],
    ["a plugin", using({ "m.x.plugin.crowdsec.enabled": "true" }), "login"],
    ["a file of users", using({ "m.x.basicauth.usersfile": "/users" }), "login"],
    ["a hash that has lost its $", using({ "m.x.basicauth.users": "me:.secret" }), "login"],
    ["a chain that contains itself", using({ "m.x.chain.middlewares": "x" }), "login"],
    ["forward auth by another project", using({ "m.x.forwardauth.address": "http://authelia:9091" }), "login"],
    [
      "forward auth with a file",
      using({ "m.x.forwardauth.address": "https://a.example.org", "m.x.forwardauth.tls.ca": "/ca" }),
      "login",
    ],
    [
      "addresses from a header",
      using({ "m.x.ipallowlist.sourcerange": "10.0.0.0/8", "m.x.ipallowlist.ipstrategy.depth": "1" }),
      "allow",
    ],
    ["a login on one path", labelled({ ...login, "r.a.rule": admin, "r.b.rule": host }), "login"],
    ["a blocked path", labelled({ "r.a.rule": host, "r.b.rule": admin, "r.b.service": "noop@internal" }), "login"],
    ["a rule for one path", labelled({ "r.a.rule": admin }), "login"],
    ["a rule that leaves a path out", labelled({ "r.a.rule": `${host} && !PathPrefix(\`/admin\`)` }), "login"],
    ["a second host with one path", labelled({ "r.a.rule": "Host(`b.example.org`)", "r.b.rule": admin }), "login"],
    ["a rule with a secret header", labelled({ "r.a.rule": `${host} && Header(\`Key\`, \`1\`)` }), "login"],
    [
      "a rule with ClientIP",
      labelled({ "r.a.rule": `${host} && (ClientIP(\`10.0.0.0/8\`) || ClientIP(\`::1\`))` }),
      "allow",
    ],
    ["a private entry point", labelled({ "r.a.rule": host, "r.a.entrypoints": "vpn" }), "allow"],
    ["clients' certificates", labelled({ "r.a.rule": host, "r.a.tls.options": "mtls@file" }), "login"],
    [
      "clients' certificates on the entry point",
      labelled({ "r.a.rule": host }, { command: ["--entrypoints.websecure.http.tls.options=mtls@file"] }),
      "login",
    ],
    ["a parent router", labelled({ "r.a.rule": host, "r.a.parentRefs": "auth@file" }), "login"],
    ["a misspelt key", labelled({ "r.a.rule": host, "r.a.middleware": "sso@file" }), "login"],
    ["a misspelt section", labelled({ "r.a.rule": host, "traefik.http.router.a.middlewares": "sso@file" }), "login"],
    ["a login that no router uses", labelled({ "r.a.rule": host, "m.x.basicauth.users": user }), "login"],
    ["a TCP allow list", labelled({ "traefik.tcp.middlewares.x.ipallowlist.sourcerange": "10.0.0.0/8" }), "allow"],
    ["a TCP rule with ClientIP", labelled({ "traefik.tcp.routers.x.rule": "ClientIP(`10.0.0.0/8`)" }), "allow"],
    [
      "a redirect of a file on the only router",
      labelled({ "r.a.rule": host, "r.a.middlewares": "https-only@file" }),
      "login",
    ],
    [
      "a middleware of a file for plain HTTP",
      labelled({ "r.a.rule": host, "r.a.middlewares": "https-auth@file", "r.b.rule": host, "r.b.tls": "true" }),
      "login",
    ],
    ["Traefik 1", labelled({ "traefik.frontend.auth.basic.users": user }), "login"],
    ["Caddy's login", labelled({ caddy: "a.example.org", "caddy.basic_auth.me": "hash" }), "login"],
    ["Caddy's forward auth", labelled({ "caddy_1.route.1_forward_auth": "authelia:9091" }), "login"],
    ["Caddy's snippet", labelled({ "caddy.import": "private" }), "login"],
    [
      "Caddy's addresses",
      labelled({ "caddy.@out.not": "remote_ip private_ranges", "caddy.respond": "@out 403" }),
      "allow",
    ],
    [
      "nginx-proxy's network",
      labelled({}, { environment: { VIRTUAL_HOST: "a.example.org", NETWORK_ACCESS: "internal" } }),
      "allow",
    ],
    ["nginx-proxy's prefix", labelled({}, { environment: { VIRTUAL_HOST: "a", VIRTUAL_DEST: "/public" } }), "login"],
    [
      "nginx-proxy's files",
      labelled({}, { environment: { VIRTUAL_HOST: "a" }, volumes: [bind("/shop/users", "/etc/nginx/htpasswd")] }),
      "login",
    ],
    ["SWAG", labelled({ swag_auth: "authelia" }), "login"],
    ["BunkerWeb", labelled({ "bunkerweb.USE_AUTH_BASIC": "yes" }), "login"],
  ];

  test.each(cases)("such as %s refuses a host, until the owner says who may visit", (_, web, kind) => {
    const refusal = refusals({ web }, { flags });
    expect(refusal).toMatch(new RegExp(`web is not published.* Pass --${kind} web=\\w+ in its place, or --public web`));
    expect(refusal).not.toContain(".secret");
    expect(convert({ web }).urls).toEqual([]);
    expect(stepsOf(convert({ web }, { flags: { ...flags, public: ["web"] } }))).toEqual([]);
    const replaced = { login: { login: [`web=${user}`] }, allow: { allow: ["web=lan"] } };
    expect(stepsOf(convert({ web }, { flags: { ...flags, ...replaced[kind] } }))).toEqual([kind]);
    expect(refusals({ web }, { flags: { ...flags, ...replaced[kind === "login" ? "allow" : "login"] } })).not.toBe("");
  });

  test("is not covered by an earlier --public", () => {
    const cluster = running(
      convert({ web: labelled({ "caddy.import": "x" }) }, { flags: { ...flags, public: ["web"] } }),
    );
    expect(stepsOf(convert({ web: labelled({ "caddy.import": "x" }) }, { cluster }))).toEqual([]);
    expect(refusals({ web: labelled({ "caddy.basicauth.me": "hash" }) }, { cluster })).toContain("is not published");
  });

  test.each<Record<string, string>>([
    { caddy: "https://a.example.org", "caddy.reverse_proxy": "{{upstreams 80}}", "caddy.encode": "gzip" },
    { "org.opencontainers.image.authors": "x", "homepage.widget.password": "x", swag_auth: "none" },
    {
      "r.authelia.rule": `${host} && PathPrefix(\`/\`)`,
      "r.authelia.entrypoints": "web,websecure",
      "r.authelia.tls.certresolver": "le",
    },
    { "r.a.rule": host, "r.a.middlewares": "redirect-to-https@file", "r.b.rule": host, "r.b.tls": "true" },
    { "r.a.rule": host, "m.sso.forwardauth.address": "http://web:80/verify" },
  ])("is not seen in %j", (labels) => {
    expect(stepsOf(convert({ web: labelled(labels) }, { flags }))).toEqual([]);
  });
});

describe("a host in the labels", () => {
  const web = labelled({
    "r.a.rule": `${host} || Host("B.example.org")`,
    "traefik.http.services.a.loadbalancer.server.port": "3000",
  });

  test("is served at the port of the labels, unless a flag names another or none", () => {
    const result = convert({ web });
    expect(result.urls).toEqual(["https://a.example.org", "https://b.example.org"]);
    expect(JSON.stringify(allOf(result, "Ingress"))).toContain('"number":3000');
    expect(convert({ web }, { flags: { host: ["c.example.org"] } }).urls).toEqual(["https://c.example.org"]);
    const off = convert({ web }, { cluster: after(result), flags: { host: ["web=none"] } });
    expect([off.urls, convert({ web }, { cluster: after(off) }).urls]).toEqual([[], []]);
  });

  test("of a project from an earlier release is served only once its owner asks", () => {
    const { record, claims } = after(convert({ web: {} }));
    const cluster = { claims, record: { ...record, data: { ...(record as ConfigMap).data, network: "{}" } } };
    const next = convert({ web }, { cluster });
    expect([next.urls, convert({ web }, { cluster: after(next) }).urls]).toEqual([[], []]);
    expect(warningsOf(next)).toContain("host-labels: true");
    expect(convert({ web }, { cluster, top: { "x-revoada": { "host-labels": true } } }).urls).toHaveLength(2);
  });

  test.each<[Record<string, string>, string]>([
    [{ "r.a.rule": "Host(`nas.home.arpa`)" }, "private network"],
    [{ "r.a.rule": "HostRegexp(`.+`)" }, "not one name"],
    [{ "r.a.rule": host, "traefik.http.services.a.loadbalancer.server.scheme": "https" }, "plain HTTP"],
    [{ "r.a.rule": host, "r.a.service": "nas@file" }, "may lead elsewhere"],
    [{ "r.a.rule": host, "traefik.http.services.a.loadbalancer.server.url": "http://nas:80" }, "may lead elsewhere"],
    [{ "r.a.rule": host, "traefik.enable": "false" }, ""],
  ])("%j is not served", (labels, why) => {
    const result = convert({ web: labelled(labels) });
    expect([result.urls, warningsOf(result)]).toEqual([[], expect.stringContaining(why)]);
  });
});

describe("the published ports of a guarded service", () => {
  const ports = [port("3001", 3000), port("9443", 9443), port("2222", 22)];
  const web = labelled({ ...login, "traefik.http.services.a.loadbalancer.server.port": "3000" }, { ports });

  test("lose those that lead past the guard, unless the owner wants them", () => {
    expect(publishedOf(convert({ web }))?.ports?.map((one) => one.port)).toEqual([2222]);
    const open = convert({ web: { ...web, "x-revoada": { "public-ports": true } } });
    expect([publishedOf(open)?.ports?.length, stepsOf(open)]).toEqual([3, ["login"]]);
  });

  test("are refused if they are the only way to it, or are those of its machine", () => {
    const caddy = labelled({ "caddy.basicauth.me": "hash" }, { ports: [port("81", 5000)] });
    expect(refusals({ web: caddy })).toMatch(/past the guard of web.*public-ports: true/);
    expect(refusals({ web: labelled(login, { network_mode: "host" }) })).toContain("at its machine's ports");
  });
});
