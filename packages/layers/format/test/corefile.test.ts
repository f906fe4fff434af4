import { readCustomDns } from "@revoada/format/corefile";
import { expect, test } from "vitest";

const override = (text: string) => readCustomDns({ "a.override": text });

test("hosts are read inline and from another key, as Windows saves them", () => {
  const { rules, errors, warnings } = readCustomDns({
    "a.server":
      "\ufeffhome.test:53 {\r\n  errors\r\n  hosts /etc/coredns/custom/list {\r\n    2001:DB8:0::1 NAS.home.test. # the NAS\r\n    ttl 60\r\n    fallthrough\r\n  }\r\n}",
    list: "192.0.2.20\tnas nas.home.test",
  });
  expect([...errors, ...warnings]).toEqual([]);
  expect(rules.hosts.map(({ name, address, ttlSeconds }) => `${name} ${address} ${ttlSeconds}`)).toEqual([
    "nas 192.0.2.20 60",
    "nas.home.test 192.0.2.20 60",
    "nas.home.test 2001:db8::1 60",
  ]);
});

test("an address in a hosts file may name its interface", () => {
  const { rules } = readCustomDns({ "a.override": "hosts list", list: "fe80::1%lo0 localhost" });
  expect(rules.hosts).toMatchObject([{ name: "localhost", address: "fe80::1" }]);
});

test("a mistake in a hosts file is reported with that file's key", () => {
  const { errors } = readCustomDns({ "a.override": "hosts list", list: "192.0.2.1 nas\n192.0.2 tv" });
  expect(errors).toEqual([{ key: "a.override", text: 'line 2 of list: "192.0.2" is not an IP address' }]);
});

test("a forward applies to its block's zones, and in an override to its domain", () => {
  const { rules } = readCustomDns({
    "a.server":
      "lan, 192.0.2.0/24 { forward . 192.0.2.1 dns://[2001:db8::1]:5353 }\n.:53 {\nforward consul 192.0.2.2:8600\n}",
    "b.override": "forward . 2001:db8::2\nforward public.lan /etc/resolv.conf",
  });
  const router = [
    { host: "192.0.2.1", port: 53 },
    { host: "2001:db8::1", port: 5353 },
  ];
  expect(rules.forwards).toEqual([
    { domain: "lan", servers: router },
    { domain: "2.0.192.in-addr.arpa", servers: router },
    { domain: "consul", servers: [{ host: "192.0.2.2", port: 8600 }] },
    { domain: "", servers: [{ host: "2001:db8::2", port: 53 }] },
    { domain: "public.lan", servers: [] },
  ]);
});

test.for([
  ["rewrite name A.test. b.test", "a.test", "b.test"],
  ["rewrite name exact a.test b.test", "x.a.test", undefined],
  ["rewrite stop name suffix .a.test .b.test answer auto", "x.a.test", "x.b.test"],
  ["rewrite name prefix www web", "www.a.test", "web.a.test"],
  ["rewrite name substring a.test b.test", "x.a.test.c", "x.b.test.c"],
  ["rewrite name regex \\.apps\\.test\\.$ ingress.test", "x.y.apps.test", "ingress.test"],
  [
    "rewrite stop {\n name regex (.*)\\.a\\.test {1}.b.test\n answer name (.*)\\.b\\.test {1}.a.test\n}",
    "x.a.test",
    "x.b.test",
  ],
  ['rewrite name regex "^([a-z]+\\.?)+!" b.test', `${"a".repeat(60)}.test`, undefined],
  ["rewrite name regex (.*)\\.test {1}{1}.test", `${"a".repeat(60)}.test`, undefined],
] as const)("%j turns %s into %s", ([text, name, expected]) => {
  const { rules, errors, warnings } = override(text);
  expect([...errors, ...warnings]).toEqual([]);
  expect(rules.rewrites.map(({ apply }) => apply(name))).toEqual([expected]);
});

test("a rewrite in a block sees only the names of its zone", () => {
  const [rewrite] = readCustomDns({ "a.server": "lan { rewrite continue name regex . x.test }" }).rules.rewrites;
  expect([rewrite?.continues, rewrite?.apply("a.lan"), rewrite?.apply("plan")]).toEqual([true, "x.test", undefined]);
});

test.for([
  ["hosts {\n192.0.2 nas\n}", 'line 2: "192.0.2" is not an IP address'],
  ["hosts {\n192.0.2.1\n}", "line 2: 192.0.2.1 has no name"],
  ["hosts {\n192.0.2.1 a..b\n}", 'line 2: "a..b" is not a domain name'],
  ["hosts {\nttl soon\n}", "line 2: ttl needs a number"],
  ["\nhosts {\n192.0.2.1 nas", 'line 2: "{" is never closed'],
  ["}", 'line 1: "}" closes no block'],
  ["forward 192.0.2.1", "expected forward DOMAIN and 1 to 15 servers"],
  ["forward . router.lan", '"router.lan" is not an IP address'],
  ["forward . 192.0.2.1:99999", "is not an IP address with an optional port"],
  ["rewrite name a.test", "expected rewrite name [MATCH] FROM TO"],
  ["rewrite name glob a.test b.test", '"glob" is none of'],
  ["rewrite name regex ( b.test", "missing closing )"],
  ["rewrite name regex a {1}.test", "the pattern has no group for {1}"],
] as const)("%j is an error, and only its key is skipped", ([text, message]) => {
  const { rules, errors } = readCustomDns({ "a.override": `${text}\n`, "b.override": "forward lan 192.0.2.1" });
  expect(errors).toEqual([{ key: "a.override", text: expect.stringContaining(message) }]);
  expect(rules).toMatchObject({ hosts: [], rewrites: [], forwards: [{ domain: "lan" }] });
});

test.for([
  [
    { "a.override": 'template IN A lan {\n answer "{{ .Name }} 60 IN A 192.0.2.1"\n}' },
    "line 1: the directive template",
  ],
  [{ "a.override": "forward . /etc/other.conf" }, "forward to /etc/other.conf"],
  [{ "a.override": "forward lan 192.0.2.1 {\n force_tcp\n}" }, "line 2: the option force_tcp"],
  [{ "a.override": "forward cluster.local 192.0.2.1" }, "inside cluster.local"],
  [{ "a.override": "rewrite type AAAA A" }, "rewrite type"],
  [{ "a.override": "hosts /etc/coredns/NodeHosts" }, "the file /etc/coredns/NodeHosts"],
  [{ "a.override": "hosts { 192.0.2.1 *.lan }" }, "the wildcard *.lan"],
  [{ "a.server": "lan:5353 { forward . 192.0.2.1 }" }, "the zone lan:5353"],
  [{ Corefile: ". { }" }, "neither .server nor .override"],
] as const)("%j gets a warning that names what has no effect", ([data, message]) => {
  expect(readCustomDns(data)).toMatchObject({ errors: [], warnings: [{ text: expect.stringContaining(message) }] });
});

test.for(["tls://192.0.2.1", "https://192.0.2.1", "192.0.2.2 tls://192.0.2.1", "/etc/resolv.conf grpc://192.0.2.1"])(
  "a forward to %s is refused, and its key keeps the other rules",
  (servers) => {
    expect(override(`forward lan 192.0.2.3\nforward . ${servers}`)).toMatchObject({
      rules: { forwards: [{ domain: "lan" }] },
      errors: [],
      refusals: [{ key: "a.override", text: expect.stringMatching(/^line 2: .* in clear/) }],
    });
  },
);
